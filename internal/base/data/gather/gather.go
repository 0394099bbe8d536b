// Package gather partitions records: it moves their rows one column at a time. A Selection groups the rows of a record by
// partition. A Source is a raw view of the record's columns. Selected rows go to a Builder, which collects those of many
// records, or are packed as a Piece for the shuffle. An Unpacker makes records of packed rows.
//
// Builder.Append makes one dynamic call for each column, never one for each row. Builders are measured in bytes. The record of a Builder
// uses the Builder's buffers, so it must be encoded or dropped before the next Append or Reset. Nothing in the package is reference counted
// or safe for concurrent use.
//
// The columns are those that datasets have: Boolean, the integers, floats, Decimal128, Date32, Time32, Duration and
// Timestamp, String, Binary, Struct, List and FixedSizeList, nested in any way.
package gather

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// width returns the bytes of a value of a fixed-width type, or zero.
func width(dt arrow.DataType) int {
	switch dt.ID() {
	case arrow.INT8, arrow.UINT8:
		return 1
	case arrow.INT16, arrow.UINT16:
		return 2
	case arrow.INT32, arrow.UINT32, arrow.FLOAT32, arrow.DATE32, arrow.TIME32:
		return 4
	case arrow.INT64, arrow.UINT64, arrow.FLOAT64, arrow.DURATION, arrow.TIMESTAMP:
		return 8
	case arrow.DECIMAL128:
		return 16
	default:
		return 0
	}
}

// supported returns an error that names the first column, at any depth, whose type can't be gathered.
func supported(name string, dt arrow.DataType) error {
	switch dt := dt.(type) {
	case *arrow.BooleanType, *arrow.StringType, *arrow.BinaryType:
		return nil
	case *arrow.ListType:
		return supported(name, dt.Elem())
	case *arrow.FixedSizeListType:
		return supported(name, dt.Elem())
	case *arrow.StructType:
		for _, f := range dt.Fields() {
			if err := supported(name+"."+f.Name, f.Type); err != nil {
				return err
			}
		}
		return nil
	}
	if width(dt) == 0 {
		return fmt.Errorf("column %s: type %s cannot be moved between partitions", name, dt)
	}
	return nil
}

// grow makes room for n more elements. It doubles the capacity, while append does that only for short slices. If a builder
// grew by a quarter at a time, each value would be moved four times on the way.
func grow[E any](s []E, n int) []E {
	if cap(s)-len(s) >= n {
		return s
	}
	return slices.Grow(s, max(n, 2*cap(s)-len(s)))
}

// reserve makes room for n more numbers. If it allocates, it takes growth times what is needed.
func reserve[E any](s []E, n int, growth float64) []E {
	if cap(s)-len(s) >= n {
		return s
	}
	capacity := int(float64(len(s)+n) * growth)
	return append(zerocopy.Slice[E](bufpool.Unzeroed(capacity * int(width64[E]())))[:0], s...)
}

// Rows returns some rows of a record, in memory of their own.
func Rows(rec arrow.Record, rows []uint32) (arrow.Record, error) {
	from := NewSource(rec.Schema())
	to, err := NewBuilder(rec.Schema())
	if err == nil {
		err = from.Reset(rec)
	}
	if err != nil {
		return nil, err
	}
	to.Append(from, rows)
	return to.Record(), nil
}

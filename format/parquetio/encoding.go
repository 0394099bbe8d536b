package parquetio

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/cast"
	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
)

type encode = tablescan.Encode

// encodingOf returns how the values of a type become those of a column.
func encodingOf(n *parquet.Node, t arrow.DataType) encode {
	if size, ok := cast.ByteArray(t); ok {
		return byValue(size, func(a arrow.Array) func(dst []byte, row int) {
			data := a.(*array.FixedSizeList).ListValues().(*array.Uint8).Uint8Values()
			first := a.Data().Offset()
			return func(dst []byte, row int) { copy(dst, data[(first+row)*size:]) }
		})
	}
	switch t.ID() {
	case arrow.BOOL:
		return byValue(1, func(a arrow.Array) func(dst []byte, row int) {
			values := a.(*array.Boolean)
			return func(dst []byte, row int) {
				if dst[0] = 0; values.Value(row) {
					dst[0] = 1
				}
			}
		})
	case arrow.DECIMAL128:
		return byValue(16, func(a arrow.Array) func(dst []byte, row int) {
			values := a.(*array.Decimal128).Values()
			return func(dst []byte, row int) {
				binary.BigEndian.PutUint64(dst, uint64(values[row].HighBits()))
				binary.BigEndian.PutUint64(dst[8:], values[row].LowBits())
			}
		})
	case arrow.STRING, arrow.BINARY:
		return encodeStrings
	case arrow.STRUCT:
		return encodeTimes(n.Logical.Nanos)
	case arrow.INT8:
		return encodeNumbers[int8, int32]
	case arrow.INT16:
		return encodeNumbers[int16, int32]
	case arrow.UINT8:
		return encodeNumbers[uint8, int32]
	case arrow.UINT16:
		return encodeNumbers[uint16, int32]
	case arrow.INT32, arrow.UINT32, arrow.FLOAT32, arrow.DATE32:
		return encodeNumbers[uint32, uint32]
	}
	return encodeNumbers[uint64, uint64]
}

// byValue encodes one value after the other. of returns the function that writes the value in a row.
func byValue(width int, of func(a arrow.Array) func(dst []byte, row int)) encode {
	return func(dst *flat.Values, a arrow.Array, rows []int32) error {
		put, n := of(a), a.Len()
		if rows != nil {
			n = len(rows)
		}
		out := dst.Extend(n)
		for i := range n {
			row := i
			if rows != nil {
				row = int(rows[i])
			}
			put(out[i*width:][:width], row)
		}
		return nil
	}
}
func encodeNumbers[S, D exact.Number](dst *flat.Values, a arrow.Array, rows []int32) error {
	in := flat.View[S](a.Data().Buffers()[1].Bytes())[a.Data().Offset():][:a.Len()]
	if rows == nil {
		out := flat.Extend[D](dst, len(in))
		if same, ok := any(out).([]S); ok {
			copy(same, in)
			return nil
		}
		for i, v := range in {
			out[i] = D(v)
		}
		return nil
	}
	out := flat.Extend[D](dst, len(rows))
	for i, row := range rows {
		out[i] = D(in[row])
	}
	return nil
}

var errPageTooLarge = errors.New("the strings of one batch have more than 2 GiB")

func encodeStrings(dst *flat.Values, a arrow.Array, rows []int32) error {
	data := a.Data()
	if data.Len() == 0 {
		return nil
	}
	offsets := flat.View[int32](data.Buffers()[1].Bytes())[data.Offset():][:data.Len()+1]
	var text []byte
	if b := data.Buffers()[2]; b != nil {
		text = b.Bytes()
	}
	if len(dst.Bytes) > math.MaxInt32-int(offsets[data.Len()]-offsets[0]) {
		return errPageTooLarge
	}
	if rows == nil {
		move := int32(len(dst.Bytes)) - offsets[0]
		dst.Bytes = append(dst.Bytes, text[offsets[0]:offsets[data.Len()]]...)
		for _, end := range offsets[1:] {
			dst.Offsets = append(dst.Offsets, end+move)
		}
		return nil
	}
	for _, row := range rows {
		dst.Append(text[offsets[row]:offsets[row+1]])
	}
	return nil
}

// encodeTimes writes times in a unit. It does not round, because that would lose something silently.
func encodeTimes(nanos int64) encode {
	perSecond := int64(time.Second) / nanos
	return func(dst *flat.Values, a arrow.Array, rows []int32) error {
		secs, rest := a.(*array.Struct).Field(0).(*array.Timestamp).TimestampValues(), a.(*array.Struct).Field(1).(*array.Int32).Int32Values()
		n := len(secs)
		if rows != nil {
			n = len(rows)
		}
		out := flat.Extend[int64](dst, n)
		for i := range out {
			row := i
			if rows != nil {
				row = int(rows[i])
			}
			sec, nano := int64(secs[row]), int64(rest[row])
			if out[i] = sec*perSecond + nano/nanos; nano%nanos != 0 {
				return wrongTime(sec, nano, "is more exact than a microsecond, and most programs read no such column: round it in the job with Truncate(time.Microsecond), or for plain files, give WriteWith the option parquetio.Nanoseconds()")
			}
			if sec >= math.MaxInt64/perSecond || sec <= math.MinInt64/perSecond {
				return wrongTime(sec, nano, "is too far from 1970 for the column")
			}
		}
		return nil
	}
}

func wrongTime(sec, nano int64, why string) error {
	return fmt.Errorf("the time %s %s", time.Unix(sec, nano).UTC().Format(time.RFC3339Nano), why)
}

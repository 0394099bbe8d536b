package zone

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/zerocopy"
)

// NumberType is the type of a column of Numbers, in which an aggregation moves the zones of its keys, and a serialized
// value those of its times. It has 32 bits, and no other Go type has it.
var NumberType = arrow.FixedWidthTypes.Time32s

// isTime recognises a column of times. No struct of a job has a timestamp as its field.
func isTime(t arrow.DataType) bool {
	s, ok := t.(*arrow.StructType)
	return ok && s.NumFields() == 2 && s.Field(0).Name == "sec" && s.Field(0).Type.ID() == arrow.TIMESTAMP &&
		s.Field(1).Type.ID() == arrow.INT32
}

// column is some values that may have zones: either times, or Numbers.
type column struct {
	sec     []int64
	nano    []int32
	numbers []Number
}

func (c column) len() int { return len(c.nano) + len(c.numbers) }

func (c column) at(i int) Number {
	switch {
	case c.numbers != nil:
		return c.numbers[i]
	case HasNumber(c.nano[i]):
		return numberIn(c.sec[i])
	default:
		return UTC
	}
}

// inUTC reports whether no value has a number. It is all that times in UTC cost.
func (c column) inUTC() bool {
	var signs int32
	for _, nano := range c.nano {
		signs |= nano
	}
	var numbers Number
	for _, n := range c.numbers {
		numbers |= n
	}
	return signs >= 0 && numbers == UTC
}

// valuesOf returns the rows from lo to hi-1 of an array of a fixed width.
func valuesOf[E any](data arrow.ArrayData, lo, hi int) []E {
	return zerocopy.Slice[E](data.Buffers()[1].Bytes())[data.Offset()+lo : data.Offset()+hi]
}

// walk calls visit with the times and Numbers in the rows from lo to hi-1 of an array, depth first.
func walk(data arrow.ArrayData, lo, hi int, visit func(column)) {
	if lo == hi {
		return
	}
	from, to, children := data.Offset()+lo, data.Offset()+hi, data.Children()
	switch t := data.DataType().(type) {
	case *arrow.Time32Type:
		visit(column{numbers: valuesOf[Number](data, lo, hi)})
	case *arrow.ListType:
		offsets := valuesOf[int32](data, lo, hi+1)
		walk(children[0], int(offsets[0]), int(offsets[hi-lo]), visit)
	case *arrow.FixedSizeListType:
		walk(children[0], from*int(t.Len()), to*int(t.Len()), visit)
	case *arrow.StructType:
		if isTime(t) {
			visit(column{sec: valuesOf[int64](children[0], from, to), nano: valuesOf[int32](children[1], from, to)})
			return
		}
		for _, child := range children {
			walk(child, from, to, visit)
		}
	}
}

// walkBatch is walk for some rows of all columns of a batch.
func walkBatch(rec arrow.Record, lo, hi int, visit func(column)) {
	for _, c := range rec.Columns() {
		walk(c.Data(), lo, hi, visit)
	}
}

// rewrite returns a batch whose times and Numbers are copies, which change has changed. It shares the other columns
// with rec, whose memory must be the garbage collector's.
func rewrite(rec arrow.Record, change func(column)) arrow.Record {
	columns := make([]arrow.Array, rec.NumCols())
	for i, c := range rec.Columns() {
		data := copyZoned(c.Data(), false)
		walk(data, 0, data.Len(), change)
		columns[i] = array.MakeFromData(data)
	}
	return array.NewRecord(rec.Schema(), columns, rec.NumRows())
}

// copyZoned copies the buffers of an array that hold Numbers or parts of a time.
func copyZoned(data arrow.ArrayData, inTime bool) arrow.ArrayData {
	buffers, children := slices.Clone(data.Buffers()), slices.Clone(data.Children())
	if (inTime || data.DataType().ID() == NumberType.ID()) && data.Len() > 0 {
		buffers[1] = memory.NewBufferBytes(slices.Clone(buffers[1].Bytes()))
	}
	for i, child := range children {
		children[i] = copyZoned(child, isTime(data.DataType()))
	}
	return array.NewData(data.DataType(), data.Len(), buffers, children, data.NullN(), data.Offset())
}

// InUTC returns a batch with the instants of rec, in UTC. For its memory, see rewrite.
func InUTC(rec arrow.Record) arrow.Record {
	return rewrite(rec, func(c column) {
		for i := range c.nano {
			if e := c.at(i).entry(); e != nil {
				c.sec[i] = withUpper(c.sec[i], e.era)
				c.nano[i] &^= zoned
			}
		}
	})
}

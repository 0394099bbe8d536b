package arrowconv

import (
	"fmt"
	"iter"
	"math"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/zerocopy"
)

// values converts what a column holds to a type. It returns the buffers after the bitmap, and the children. Where a value is
// absent, any will do. It reads with Arrow's checked accessors, so a column that does not hold what it says makes it panic.
func (c *converter) values(a arrow.Array, t arrow.DataType, name string, absent func(int) bool) ([]*memory.Buffer, []arrow.ArrayData, *Error) {
	switch t := t.(type) {
	case arrow.ListLikeType:
		return c.lists(a, t, name, absent)
	case *arrow.StructType:
		_, unsupported := a.DataType().(*Unsupported)
		if s, ok := a.(*array.Struct); ok && !jsontext.IsTime(t) && !unsupported {
			children, err := c.members(s, t.Fields(), name+".", absent)
			return nil, children, err
		}
	}
	from := cast.TypeOf(a.DataType())
	conversion, ok := cast.Find(from, t)
	switch _, coded := a.(*array.Dictionary); {
	case !ok:
		return nil, nil, typeError(a, t, name)
	case t.ID() == arrow.BOOL:
		return c.booleans(a, absent), nil, nil
	case t.ID() == arrow.STRUCT:
		return nil, c.times(a.Len(), c.chunks(a, conversion, name, absent), t.(*arrow.StructType)), nil
	case from.Kind == cast.Decimal && conversion.Width == 0:
		return c.convertedTexts(a.Len(), c.chunks(a, conversion, name, absent)), nil, nil
	case conversion.Width == 0:
		return c.texts(a, absent), nil, nil
	case conversion.Convert == nil && !coded && a.Len() > 0:
		return shared(a, conversion.Width), nil, nil
	}
	values, buffer := makeBuffer[byte](c, a.Len()*conversion.Width)
	for rows, chunk := range c.chunks(a, conversion, name, absent) {
		if consecutive(rows) {
			copy(values[rows[0]*chunk.Width:], chunk.Fixed)
		} else {
			move(values, rows, chunk.Fixed, ascending[:len(rows)], chunk.Width)
		}
	}
	return []*memory.Buffer{buffer}, nil, nil
}

// typeError returns the error for a column of which no value fits a type.
func typeError(a arrow.Array, t arrow.DataType, name string) *Error {
	return &Error{name, fmt.Sprintf("it has the type %s, which does not fit into %s without loss: %s", a.DataType(), cast.GoType(t), typeHint(a.DataType()))}
}

// makeBuffer returns a buffer of n values, and the values to fill.
func makeBuffer[E any](c *converter, n int) ([]E, *memory.Buffer) {
	size := int(unsafe.Sizeof(*new(E)))
	if n > math.MaxInt/size {
		panic("the column is too long")
	}
	raw := c.mem.Allocate(n * size)
	clear(raw)
	return zerocopy.Slice[E](raw)[:n:n], memory.NewBufferBytes(raw)
}

// shared returns the buffer of a column of values of a fixed size that already has the wanted type. Making the array has
// checked that the buffer is long enough.
func shared(a arrow.Array, size int) []*memory.Buffer {
	from := a.Data().Offset() * size
	return []*memory.Buffer{memory.NewBufferBytes(a.Data().Buffers()[1].Bytes()[from : from+a.Len()*size])}
}

// decoded lets get read the values of a dictionary by the rows of a column.
func decoded[V any](a arrow.Array, get func(arrow.Array) func(int) V) func(int) V {
	d, ok := a.(*array.Dictionary)
	if !ok {
		return get(a)
	}
	value := get(d.Dictionary())
	return func(i int) V { return value(d.GetValueIndex(i)) }
}

func (c *converter) booleans(a arrow.Array, absent func(int) bool) []*memory.Buffer {
	get := decoded(a, func(a arrow.Array) func(int) bool { return a.(*array.Boolean).Value })
	bits, buffer := makeBuffer[byte](c, int(bitutil.BytesForBits(int64(a.Len()))))
	for i := range a.Len() {
		if !absent(i) && get(i) {
			bitutil.SetBit(bits, i)
		}
	}
	return []*memory.Buffer{buffer}
}

// times splits the instants of n rows into seconds and nanoseconds.
func (c *converter) times(n int, chunks iter.Seq2[[]int, *flat.Values], t *arrow.StructType) []arrow.ArrayData {
	seconds, first := makeBuffer[int64](c, n)
	nanos, second := makeBuffer[int32](c, n)
	for rows, chunk := range chunks {
		for i, v := range zerocopy.Slice[cast.Instant](chunk.Fixed) {
			seconds[rows[i]], nanos[rows[i]] = v.Sec, v.Nano
		}
	}
	return []arrow.ArrayData{
		array.NewData(t.Field(0).Type, n, []*memory.Buffer{nil, first}, nil, 0, 0),
		array.NewData(t.Field(1).Type, n, []*memory.Buffer{nil, second}, nil, 0, 0),
	}
}

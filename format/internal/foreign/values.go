package foreign

import (
	"fmt"
	"math"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/jsontext"
)

// values converts what a column holds to a type. It returns the buffers after the bitmap, and the children. Where a value is
// absent, any will do. It reads with Arrow's checked accessors, so a column that does not hold what it says makes it panic.
func (c *converter) values(a arrow.Array, t arrow.DataType, name string, absent func(int) bool) ([]*memory.Buffer, []arrow.ArrayData, error) {
	if a.DataType().ID() == arrow.NULL { // a column without any value fits every type
		b := array.NewBuilder(c.mem, t)
		defer b.Release()
		b.AppendEmptyValues(a.Len())
		data := b.NewArray().Data()
		return data.Buffers()[1:], data.Children(), nil
	}
	var buffers []*memory.Buffer
	switch t := t.(type) {
	case *arrow.BooleanType:
		if get := booleans(a); get != nil {
			bits := c.mem.Allocate(int(bitutil.BytesForBits(int64(a.Len()))))
			clear(bits)
			for i := range a.Len() {
				if !absent(i) && get(i) {
					bitutil.SetBit(bits, i)
				}
			}
			buffers = []*memory.Buffer{memory.NewBufferBytes(bits)}
		}
	case *arrow.Int8Type:
		buffers = integers[int8](c, a, t, absent)
	case *arrow.Int16Type:
		buffers = integers[int16](c, a, t, absent)
	case *arrow.Int32Type:
		buffers = integers[int32](c, a, t, absent)
	case *arrow.Int64Type:
		buffers = integers[int64](c, a, t, absent)
	case *arrow.Uint8Type:
		buffers = integers[uint8](c, a, t, absent)
	case *arrow.Uint16Type:
		buffers = integers[uint16](c, a, t, absent)
	case *arrow.Uint32Type:
		buffers = integers[uint32](c, a, t, absent)
	case *arrow.Uint64Type:
		buffers = integers[uint64](c, a, t, absent)
	case *arrow.Float32Type:
		buffers = floats[float32](c, a, t, absent)
	case *arrow.Float64Type:
		buffers = floats[float64](c, a, t, absent)
	case *arrow.Decimal128Type:
		return c.decimals(a, t, name, absent)
	case *arrow.DurationType:
		return c.durations(a, name, absent)
	case *arrow.StringType:
		buffers = c.texts(a, false, absent)
	case *arrow.BinaryType:
		buffers = c.texts(a, true, absent)
	case arrow.ListLikeType:
		return c.lists(a, t, name, absent)
	case *arrow.StructType:
		if jsontext.IsTime(t) {
			return c.times(a, t, name, absent)
		}
		if s, ok := a.(*array.Struct); ok {
			children, err := c.members(s, t.Fields(), name+".", absent)
			return nil, children, err
		}
	}
	if buffers == nil {
		return nil, nil, typeError(a, t, name)
	}
	return buffers, nil, nil
}

// typeError returns the error for a column whose values might not fit a type.
func typeError(a arrow.Array, t arrow.DataType, name string) error {
	to := t.String()
	if s, ok := t.(*arrow.StructType); ok && jsontext.IsTime(s) {
		to = "time"
	}
	return &Error{name, fmt.Sprintf("it has the type %s, which can't be read as %s without loss: %s", a.DataType(), to, typeHint(a.DataType()))}
}

// makeBuffer returns a buffer of n values, and the values to fill.
func makeBuffer[E any](c *converter, n int) ([]E, *memory.Buffer) {
	size := int(unsafe.Sizeof(*new(E)))
	if n > math.MaxInt/size {
		panic("foreign: the column is too long")
	}
	raw := c.mem.Allocate(n * size)
	clear(raw)
	return unsafe.Slice((*E)(unsafe.Pointer(unsafe.SliceData(raw))), n), memory.NewBufferBytes(raw)
}

// convert fills a buffer with the values that are present.
func convert[E any](c *converter, n int, absent func(int) bool, get func(int) E) []*memory.Buffer {
	values, buffer := makeBuffer[E](c, n)
	for i := range values {
		if !absent(i) {
			values[i] = get(i)
		}
	}
	return []*memory.Buffer{buffer}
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
	if value == nil {
		return nil
	}
	return func(i int) V { return value(d.GetValueIndex(i)) }
}

func booleans(a arrow.Array) func(int) bool {
	return decoded(a, func(a arrow.Array) func(int) bool {
		if a, ok := a.(*array.Boolean); ok {
			return a.Value
		}
		return nil
	})
}

// valueType returns the type of a column's values.
func valueType(a arrow.Array) arrow.DataType {
	if d, ok := a.DataType().(*arrow.DictionaryType); ok {
		return d.ValueType
	}
	return a.DataType()
}

// bitsOf returns how many bits the numbers of an integer type have besides the sign.
func bitsOf(t arrow.DataType) (bits int, signed bool) {
	if !arrow.IsInteger(t.ID()) {
		return math.MaxInt, true
	}
	bits = t.(arrow.FixedWidthDataType).BitWidth()
	if arrow.IsSignedInteger(t.ID()) {
		return bits - 1, true
	}
	return bits, false
}

func integers[E int8 | int16 | int32 | int64 | uint8 | uint16 | uint32 | uint64](c *converter, a arrow.Array, t arrow.DataType, absent func(int) bool) []*memory.Buffer {
	if a.Len() > 0 && arrow.TypeEqual(a.DataType(), t) {
		return shared(a, t.(arrow.FixedWidthDataType).Bytes())
	}
	bits, signed := bitsOf(valueType(a))
	if most, mayBeSigned := bitsOf(t); bits > most || signed && !mayBeSigned {
		return nil
	}
	get := decoded(a, integersOf)
	return convert(c, a.Len(), absent, func(i int) E { return E(get(i)) })
}

// integersOf returns the integers of a column. Those of 64 bits without a sign become negative if they are large.
func integersOf(a arrow.Array) func(int) int64 {
	switch a := a.(type) {
	case *array.Int8:
		return func(i int) int64 { return int64(a.Value(i)) }
	case *array.Int16:
		return func(i int) int64 { return int64(a.Value(i)) }
	case *array.Int32:
		return func(i int) int64 { return int64(a.Value(i)) }
	case *array.Int64:
		return a.Value
	case *array.Uint8:
		return func(i int) int64 { return int64(a.Value(i)) }
	case *array.Uint16:
		return func(i int) int64 { return int64(a.Value(i)) }
	case *array.Uint32:
		return func(i int) int64 { return int64(a.Value(i)) }
	case *array.Uint64:
		return func(i int) int64 { return int64(a.Value(i)) }
	}
	return nil
}

func floats[E float32 | float64](c *converter, a arrow.Array, t arrow.DataType, absent func(int) bool) []*memory.Buffer {
	if a.Len() > 0 && arrow.TypeEqual(a.DataType(), t) {
		return shared(a, t.(arrow.FixedWidthDataType).Bytes())
	}
	exact := 24 // bits of an integer
	if t.ID() == arrow.FLOAT64 {
		exact = 53
	}
	if bits, _ := bitsOf(valueType(a)); bits <= exact {
		get := decoded(a, integersOf)
		return convert(c, a.Len(), absent, func(i int) E { return E(get(i)) })
	}
	get := decoded(a, func(a arrow.Array) func(int) float64 {
		switch a := a.(type) {
		case *array.Float16:
			return func(i int) float64 { return float64(a.Value(i).Float32()) }
		case *array.Float32:
			return func(i int) float64 { return float64(a.Value(i)) }
		case *array.Float64:
			if t.ID() == arrow.FLOAT64 {
				return a.Value
			}
		}
		return nil
	})
	if get == nil {
		return nil
	}
	return convert(c, a.Len(), absent, func(i int) E { return E(get(i)) })
}

// texts converts strings, or also bytes if asBytes is set.
func (c *converter) texts(a arrow.Array, asBytes bool, absent func(int) bool) []*memory.Buffer {
	get := decoded(a, func(a arrow.Array) func(int) string {
		switch a := a.(type) {
		case *array.String:
			return a.Value
		case *array.LargeString:
			return a.Value
		case *array.StringView:
			return a.Value
		case *array.Decimal128:
			if !asBytes {
				scale := a.DataType().(*arrow.Decimal128Type).Scale
				return func(i int) string { return a.Value(i).ToString(scale) }
			}
		case *array.Decimal256:
			if !asBytes {
				scale := a.DataType().(*arrow.Decimal256Type).Scale
				return func(i int) string { return a.Value(i).ToString(scale) }
			}
		case interface{ Value(i int) []byte }:
			if asBytes {
				return func(i int) string {
					v := a.Value(i)
					return unsafe.String(unsafe.SliceData(v), len(v))
				}
			}
		}
		return nil
	})
	if get == nil {
		return nil
	}
	size := 0
	for i := range a.Len() {
		if !absent(i) {
			size += len(get(i))
		}
	}
	if size > math.MaxInt32 {
		panic("foreign: the strings of a batch have more than 2 GiB")
	}
	offsets, ends := makeBuffer[int32](c, a.Len()+1)
	data, bytes := makeBuffer[byte](c, size)
	at := 0
	for i := range a.Len() {
		if !absent(i) {
			at += copy(data[at:], get(i))
		}
		offsets[i+1] = int32(at)
	}
	return []*memory.Buffer{ends, bytes}
}

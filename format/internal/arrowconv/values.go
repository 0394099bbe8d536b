package arrowconv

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
func (c *converter) values(a arrow.Array, t arrow.DataType, name string, absent func(int) bool) ([]*memory.Buffer, []arrow.ArrayData, *Error) {
	if _, ok := a.DataType().(*Unsupported); ok {
		return nil, nil, typeError(a, t, name)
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
		buffers = numbers[int8](c, a, t, name, absent)
	case *arrow.Int16Type:
		buffers = numbers[int16](c, a, t, name, absent)
	case *arrow.Int32Type:
		buffers = numbers[int32](c, a, t, name, absent)
	case *arrow.Int64Type:
		buffers = numbers[int64](c, a, t, name, absent)
	case *arrow.Uint8Type:
		buffers = numbers[uint8](c, a, t, name, absent)
	case *arrow.Uint16Type:
		buffers = numbers[uint16](c, a, t, name, absent)
	case *arrow.Uint32Type:
		buffers = numbers[uint32](c, a, t, name, absent)
	case *arrow.Uint64Type:
		buffers = numbers[uint64](c, a, t, name, absent)
	case *arrow.Float32Type:
		buffers = numbers[float32](c, a, t, name, absent)
	case *arrow.Float64Type:
		buffers = numbers[float64](c, a, t, name, absent)
	case *arrow.Decimal128Type:
		buffers = c.decimals(a, t, name, absent)
	case *arrow.Date32Type:
		buffers = c.dates(a, name, absent)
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

// typeError returns the error for a column of which no value fits a type.
func typeError(a arrow.Array, t arrow.DataType, name string) *Error {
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
		panic("the column is too long")
	}
	raw := c.mem.Allocate(n * size)
	clear(raw)
	return unsafe.Slice((*E)(unsafe.Pointer(unsafe.SliceData(raw))), n), memory.NewBufferBytes(raw)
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

// stringsOf returns the function that reads a column of strings, or nil if it has another type.
func stringsOf(a arrow.Array) func(int) string {
	if a, ok := a.(interface{ Value(i int) string }); ok {
		return a.Value
	}
	return nil
}

// texts converts to strings, or to bytes if asBytes is set.
func (c *converter) texts(a arrow.Array, asBytes bool, absent func(int) bool) []*memory.Buffer {
	get := decoded(a, func(a arrow.Array) func(int) string {
		switch a := a.(type) {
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
			if _, isFixed := a.(*array.FixedSizeBinary); asBytes || !isFixed {
				return func(i int) string {
					v := a.Value(i)
					return unsafe.String(unsafe.SliceData(v), len(v))
				}
			}
		}
		return stringsOf(a)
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
		panic("the strings of a batch have more than 2 GiB")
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

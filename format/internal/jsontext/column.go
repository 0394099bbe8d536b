package jsontext

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
)

// column collects the values of one column from JSON.
type column interface {
	// read adds the value at an offset of the text, and returns where it ends. After an error the column may have a part of
	// the value, until resize drops it.
	read(t *Text, at int) (next int, err error)
	// resize drops values from the end, or adds ones that are null or zero.
	resize(n int) error
	// take hands over the n values collected and starts again.
	take(n int) *array.Data
}

// columnOf returns an empty column for values of a field.
func columnOf(f arrow.Field, reserve Reserve) column {
	c := valuesOf(f, reserve)
	if Marked(f, convert.Quoted) && f.Type.ID() == arrow.STRING {
		c = quotedValues{c}
	}
	if f.Nullable {
		isText := arrow.IsBinaryLike(Unboxed(f).Type.ID())
		omittable := Marked(f, convert.Omittable)
		return &nulls{value: c, valid: buffer[bool]{reserve: reserve}, isText: isText, omittable: omittable}
	}
	return c
}

// valuesOf returns a column without nulls. It is the counterpart of compile: a new type of columns has one case in each.
func valuesOf(f arrow.Field, reserve Reserve) column {
	switch t := f.Type.(type) {
	case *arrow.BooleanType:
		return &bools{*newScalars(t, "bool", reserve, boolAt)}
	case *arrow.Int8Type:
		return newIntegers[int8](t, reserve)
	case *arrow.Int16Type:
		return newIntegers[int16](t, reserve)
	case *arrow.Int32Type:
		return newIntegers[int32](t, reserve)
	case *arrow.Int64Type:
		return newIntegers[int64](t, reserve)
	case *arrow.Uint8Type:
		return newIntegers[uint8](t, reserve)
	case *arrow.Uint16Type:
		return newIntegers[uint16](t, reserve)
	case *arrow.Uint32Type:
		return newIntegers[uint32](t, reserve)
	case *arrow.Uint64Type:
		return newIntegers[uint64](t, reserve)
	case *arrow.Float32Type:
		return newScalars(t, "float32", reserve, floatAt[float32])
	case *arrow.Float64Type:
		return newScalars(t, "float64", reserve, floatAt[float64])
	case *arrow.DurationType:
		return newScalars(t, "duration: it must be a number of nanoseconds, or a string such as 1h15m30.5s", reserve, durationAt)
	case *arrow.Date32Type:
		return &dates{buffer[int32]{reserve: reserve}}
	case *arrow.Decimal128Type:
		return newScalars(t, decimal.Name(int(t.Scale)), reserve, decimalAt(int(t.Scale)))
	case *arrow.StringType:
		if Marked(f, convert.Raw) {
			return &raws{newVarlen(t, reserve)}
		}
		return &texts{newVarlen(t, reserve)}
	case *arrow.BinaryType:
		return &blobs{newVarlen(t, reserve)}
	case arrow.ListLikeType:
		return newElements(t, reserve)
	case *arrow.StructType:
		if IsTime(t) {
			return &times{typ: t, seconds: buffer[int64]{reserve: reserve}, nanos: buffer[int32]{reserve: reserve}}
		}
		if inner, ok := Boxed(f); ok {
			return &box{typ: t, column: columnOf(inner, reserve)}
		}
		return newMembers(t, reserve)
	}
	panic(fmt.Sprintf("jsontext: column %s has type %s, which no record has", f.Name, f.Type))
}

// newData makes Arrow data without nulls.
func newData(t arrow.DataType, n int, buffers ...*memory.Buffer) *array.Data {
	return array.NewData(t, n, append([]*memory.Buffer{nil}, buffers...), nil, 0, 0)
}

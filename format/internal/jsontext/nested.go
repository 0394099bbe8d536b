package jsontext

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/convert"
)

// nullable writes null for rows without a value.
type nullable struct {
	value  Encoder
	column arrow.Array // nil: this batch's column has no nulls
}

func (e *nullable) Reset(c arrow.Array) {
	e.value.Reset(c)
	e.column = nil
	if c.NullN() > 0 {
		e.column = c
	}
}

func (e *nullable) Append(dst []byte, row int) ([]byte, error) {
	if e.column != nil && e.column.IsNull(row) {
		return append(dst, "null"...), nil
	}
	return e.value.Append(dst, row)
}

// Boxed returns the inner column of f if f is an Optional of a type that itself has nulls. Such a value is in a struct
// with one field. Both kinds of null are written in the same way. It also returns the inner column of an omittable member.
func Boxed(f arrow.Field) (inner arrow.Field, ok bool) {
	t, isStruct := f.Type.(*arrow.StructType)
	if !isStruct || !f.Nullable || t.NumFields() != 1 {
		return arrow.Field{}, false
	}
	if inner = t.Field(0); !Marked(f, convert.Omittable) && (inner.Name != "value" || !inner.Nullable || Marked(inner, convert.Field)) {
		return arrow.Field{}, false
	}
	inner.Name = f.Name
	return inner, true
}

// Unboxed returns the column of the values in f, without the boxes around it.
func Unboxed(f arrow.Field) arrow.Field {
	if inner, ok := Boxed(f); ok {
		return Unboxed(inner)
	}
	return f
}

// MembersOf returns the fields of the objects in a column, also within arrays.
func MembersOf(f arrow.Field) []arrow.Field {
	switch t := Unboxed(f).Type.(type) {
	case arrow.ListLikeType:
		return MembersOf(t.ElemField())
	case *arrow.StructType:
		if !IsTime(t) {
			return t.Fields()
		}
	}
	return nil
}

type boxed struct{ Encoder }

func (e *boxed) Reset(c arrow.Array) { e.Encoder.Reset(c.(*array.Struct).Field(0)) }

// list writes the rows of List and FixedSizeList columns.
type list struct {
	element   Encoder
	open, end byte // the brackets
	column    array.ListLike
}

func (e *list) Reset(c arrow.Array) {
	e.column = c.(array.ListLike)
	e.element.Reset(e.column.ListValues())
}

func (e *list) Append(dst []byte, row int) ([]byte, error) {
	from, to := e.column.ValueOffsets(row)
	dst = append(dst, e.open)
	for i := from; i < to; i++ {
		if i > from {
			dst = append(dst, ',')
		}
		var err error
		if dst, err = e.element.Append(dst, int(i)); err != nil {
			return dst, err
		}
	}
	return append(dst, e.end), nil
}

// object writes structs, with one member for each field.
type object struct {
	name    string   // of the column; empty for whole records
	keys    [][]byte // with the punctuation around them: ,"a":
	members []Encoder
	// omitted has the column of each member that is left out where that is null. It is nil if no member can be.
	omitted   []arrow.Array
	omittable []int
}

func newObject(name string, fields []arrow.Field) *object {
	o := &object{name: name}
	for i, f := range fields {
		if Marked(f, convert.Omittable) {
			o.omitted, o.omittable = make([]arrow.Array, len(fields)), append(o.omittable, i)
		}
		o.keys = append(o.keys, append(AppendString([]byte{','}, f.Name), ':'))
		o.members = append(o.members, Compile(f))
	}
	return o
}

func (o *object) Reset(c arrow.Array) {
	s := c.(*array.Struct)
	for i, m := range o.members {
		m.Reset(s.Field(i)) // Field returns only the struct's rows
	}
	for _, i := range o.omittable {
		if o.omitted[i] = nil; s.Field(i).NullN() > 0 {
			o.omitted[i] = s.Field(i)
		}
	}
}

func (o *object) Append(dst []byte, row int) (_ []byte, err error) {
	start := len(dst)
	for i, m := range o.members {
		if o.omitted != nil && o.omitted[i] != nil && o.omitted[i].IsNull(row) {
			continue
		}
		dst = append(dst, o.keys[i]...)
		if dst, err = m.Append(dst, row); err != nil {
			if o.name != "" {
				err = fmt.Errorf("column %s: %w", o.name, err)
			}
			return dst, err
		}
	}
	if len(dst) == start {
		return append(dst, "{}"...), nil
	}
	dst[start] = '{' // in place of the first comma
	return append(dst, '}'), nil
}

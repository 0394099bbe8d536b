package jsontext

import (
	"cmp"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/convert"
)

// Marked reports whether a column has one of the marks of package convert.
func Marked(f arrow.Field, mark string) bool { return f.Metadata.FindKey(mark) >= 0 }

// IsObject reports whether a column holds Go maps whose keys can be the names of an object.
func IsObject(t arrow.DataType) bool {
	list, ok := t.(*arrow.ListType)
	if !ok || list.ElemField().Name != convert.Entries {
		return false
	}
	key := list.Elem().(*arrow.StructType).Field(0)
	return !key.Nullable && !Marked(key, convert.Raw) && (key.Type.ID() == arrow.STRING || key.Type.ID() == arrow.DATE32 || arrow.IsInteger(key.Type.ID()))
}

// rawText writes strings that are JSON.
type rawText struct{ text }

func (e *rawText) Append(dst []byte, row int) ([]byte, error) {
	return append(dst, cmp.Or(e.column.Value(row), "null")...), nil // only a reader has empty ones
}

// quotedText writes a value's JSON as a string.
type quotedText struct {
	Encoder
	scratch []byte
}

func (e *quotedText) Append(dst []byte, row int) (_ []byte, err error) {
	e.scratch, err = e.Encoder.Append(e.scratch[:0], row)
	return AppendString(dst, string(e.scratch)), err
}

// entry writes the entries of maps as members of objects.
type entry struct{ key, value Encoder }

func newEntry(f arrow.Field) *entry {
	pair := f.Type.(*arrow.ListType).Elem().(*arrow.StructType)
	key, value := pair.Field(0), pair.Field(1)
	key.Name, value.Name = f.Name, f.Name
	e := &entry{key: Compile(key), value: Compile(value)}
	if arrow.IsInteger(key.Type.ID()) {
		e.key = inQuotes{e.key}
	}
	return e
}

func (e *entry) Reset(c arrow.Array) {
	e.key.Reset(c.(*array.Struct).Field(0))
	e.value.Reset(c.(*array.Struct).Field(1))
}

func (e *entry) Append(dst []byte, row int) ([]byte, error) {
	dst, err := e.key.Append(dst, row)
	if err != nil {
		return dst, err
	}
	return e.value.Append(append(dst, ':'), row)
}

// These precede a raw value to say where it was found, in this order. As spaces, they leave the JSON valid.
const (
	UnderGoName = " "  // in place of its tag's name
	InDirectory = "\t" // in its name, so it is in quotes whatever its type
)

// raws are JSON values as the text has them. A missing one is empty.
type raws struct{ varlen }

func (c *raws) read(t *Text, at int) (next int, err error) {
	if next, err = t.Skip(at); err == nil {
		err = c.data.grow(len(UnderGoName+InDirectory) + next - at)
	}
	if err != nil {
		return at, err
	}
	if t.underGoName {
		c.data.values = append(c.data.values, UnderGoName...)
	}
	if t.inDirectory {
		c.data.values = append(c.data.values, InDirectory...)
	}
	c.data.values = append(c.data.values, t.Bytes[at:next]...)
	return next, c.offsets.end(len(c.data.values))
}

// quotedValues are strings or raw values whose JSON is in a string. Numbers and bools need no such column, as they may always be quoted.
type quotedValues struct{ column }

func (c quotedValues) read(t *Text, at int) (int, error) {
	if t.Bytes[at] != '"' || t.underGoName || t.inDirectory {
		return c.column.read(t, at)
	}
	s, next, err := t.text(at)
	if err != nil {
		return at, err
	}
	inner := Text{Bytes: append(append([]byte(nil), s...), '\n'), Lines: true}
	_, isRaw := c.column.(*raws)
	if end, err := inner.Skip(0); err != nil || end != len(s) || !isRaw && s[0] != '"' {
		return c.column.read(t, at) // it is not quoted twice: see old_forms.go
	}
	_, err = c.column.read(&inner, 0)
	return next, err
}

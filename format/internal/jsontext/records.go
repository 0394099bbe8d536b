package jsontext

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// Records collects records as the columns of a schema. It is not safe for concurrent use.
type Records struct {
	schema *arrow.Schema
	record column
	scalar bool
	rows   int
	added  []Addition
}

// Addition is a member for the objects that have neither its name, in any case, nor one in Unless.
type Addition struct {
	Name   string
	Value  []byte
	Unless []string
}

// NewRecords returns an empty collection of objects, or of the bare values of the one column if scalar is set.
func NewRecords(schema *arrow.Schema, scalar bool, reserve Reserve) *Records {
	return &Records{schema: schema, scalar: scalar, record: columnOf(RecordField(schema, scalar), reserve)}
}

// RecordField returns the column that holds whole records.
func RecordField(schema *arrow.Schema, scalar bool) arrow.Field {
	if scalar {
		return schema.Field(0)
	}
	return arrow.Field{Type: arrow.StructOf(schema.Fields()...)}
}

// SetMissing sets the value that a directory gives a field if a record lacks it, as JSON. Nil means that it has none. The records must be objects.
func (r *Records) SetMissing(field int, value []byte, underGoName bool) {
	f := &r.record.(*members).fields[field]
	if f.missing = nil; value != nil {
		f.missing = &Text{Bytes: append(slices.Clip(value), '\n'), Lines: true, underGoName: underGoName, inDirectory: true}
	}
}

// SetAdditions is SetMissing for records that are raw values.
func (r *Records) SetAdditions(members []Addition) { r.added = members }

// Read adds the record at an offset of the text, and returns where it ends. If records end with their lines, that is at
// the newline; a comma may precede it. If Read returns an error, it has added nothing. An error of type *Error is about
// the record, any other is that of reserve.
func (r *Records) Read(t *Text, at int) (next int, err error) {
	if len(r.added) > 0 && t.Bytes[at] == '{' {
		next, err = r.readWithAdditions(t, at)
	} else {
		next, err = r.record.read(t, at)
	}
	if err == nil && t.Lines && t.Bytes[next] != '\n' {
		next, err = t.endLine(next)
	}
	if err != nil {
		r.record.resize(r.rows) //nolint:errcheck // dropping values needs no memory
		return at, err
	}
	r.rows++
	return next, nil
}

func (r *Records) readWithAdditions(t *Text, at int) (next int, err error) {
	missing, object := slices.Clone(r.added), []byte{'{'}
	next, err = t.members(at, func(name []byte, value int) (int, error) {
		missing = slices.DeleteFunc(missing, func(a Addition) bool {
			return strings.EqualFold(a.Name, string(name)) || slices.Contains(a.Unless, string(name))
		})
		return t.skip(value, 1)
	})
	if err != nil {
		return at, err
	}
	for _, a := range missing {
		object = append(append(append(AppendString(object, a.Name), ':'), a.Value...), ',')
	}
	if t.Bytes[t.Space(at+1)] == '}' {
		object = object[:len(object)-1]
	}
	_, err = r.record.read(&Text{Bytes: slices.Concat(object, t.Bytes[at+1:next], []byte{'\n'})}, 0)
	return next, err
}

// Drop removes the last record.
func (r *Records) Drop() {
	r.rows--
	r.record.resize(r.rows) //nolint:errcheck // dropping values needs no memory
}

// Len returns the number of records collected.
func (r *Records) Len() int { return r.rows }

// Take hands the records over, and starts again. The caller releases them.
func (r *Records) Take() arrow.Record {
	values := array.MakeFromData(r.record.take(r.rows))
	r.rows = 0
	if r.scalar {
		return array.NewRecord(r.schema, []arrow.Array{values}, int64(values.Len()))
	}
	return array.RecordFromStructArray(values.(*array.Struct), r.schema)
}

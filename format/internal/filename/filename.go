// Package filename implements source.FileName. A format reads the columns that Without leaves, and Add wraps its readers so that their batches
// get the column of names. So the formats need not know the field, whatever columns their files have.
package filename

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/missingfield"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
)

// Index returns the field that would take a column of this name, or -1.
func Index(records *arrow.Schema, name string) int {
	if name == "" {
		return -1
	}
	if exact := records.FieldIndices(name); len(exact) > 0 {
		return exact[0]
	}
	return slices.IndexFunc(records.Fields(), func(f arrow.Field) bool { return convert.NameMatches(f.Name, name) })
}

// Without returns the columns that are read from the files. These are all if field is empty, or if Add refuses it as missing or the only one.
func Without(records *arrow.Schema, field string) *arrow.Schema {
	at := Index(records, field)
	if at < 0 || records.NumFields() == 1 {
		return records
	}
	return arrow.NewSchema(slices.Delete(records.Fields(), at, at+1), nil)
}

// Add makes a source fill a field with the names of its files. typ is that of its records, unless it has a codec.
func Add(s *engine.Source[struct{}], typ reflect.Type, field string) (err error) {
	codec := s.Codec
	if codec == nil {
		if codec, err = batch.RowCodecOf(typ); err != nil || codec.Schema().NumFields() == 0 {
			return nil //nolint:nilerr // From says why the records' type is not supported
		}
	}
	at := Index(codec.Schema(), field)
	if err := check(codec, at); err != nil {
		return fmt.Errorf("source.FileName(%q): %w", field, err)
	}
	s.Options += fmt.Sprintf("\nfile name in column %d", at)
	open := s.Open
	s.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		r, err := open(t, split)
		if err != nil || r == nil {
			return nil, err
		}
		return newReader(r, codec.Schema(), at)
	}
	return nil
}

// check returns why a column can't hold the names.
func check(codec *batch.RowCodec, at int) error {
	fields := codec.Schema().Fields()
	switch {
	case codec.Scalar():
		return fmt.Errorf("%v is read as one value, not field by field: read a struct with a string field and without a method that decodes it", codec.Type())
	case at < 0:
		var have []string
		for _, f := range fields {
			have = append(have, f.Name)
		}
		return fmt.Errorf("%v has no such field, only %s: add a string field with this name", codec.Type(), missingfield.List(have))
	case fields[at].Type.ID() != arrow.STRING || jsontext.Marked(fields[at], convert.Raw) || jsontext.Marked(fields[at], convert.Encoded):
		return fmt.Errorf("the field can't hold a name: make it a plain string, directly in %v", codec.Type())
	case len(fields) == 1:
		return fmt.Errorf("%v has no other field: add one that the files have", codec.Type())
	}
	return nil
}

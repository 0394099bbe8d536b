package form

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
)

// record adds to a form what applies to the record as a whole: a pointer to a struct has the struct's columns, and the columns of
// directories are there whatever the struct's JSON has.
type record struct {
	convert.Form
	typ reflect.Type
	by  []string
}

// Whole is the name of the column that has a record's JSON, if the record has a method for it and there are columns for directories.
const Whole = "(record)"

var errNilRecord = errors.New("the record is nil, which no row of a file can be: filter such records out")

func (r record) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	switch {
	case t != r.typ || convert.Registered(t) != nil:
	case t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct:
		inner := record{Form: r.Form, typ: t.Elem(), by: r.by}
		if codec, err := batch.RowCodecIn(t.Elem(), inner); err == nil && !codec.Scalar() {
			return dereference(t.Elem(), inner)
		}
	case len(r.by) > 0 && isStruct(t):
		return nil, nil
	}
	return r.Form.Conversion(t)
}

// structure is the form in which a type is stored by its fields, whatever its methods say.
type structure struct {
	jsonForm
	typ reflect.Type
}

func (s structure) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	if t == s.typ {
		return nil, nil
	}
	return s.jsonForm.Conversion(t)
}

// Shape tells what the JSON of a record is like, if a method reads it: which members the struct's fields would have, and whether it may be an array.
func Shape(t reflect.Type) (members []arrow.Field, array bool) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if codec, err := batch.RowCodecIn(t, structure{jsonForm{namesOnly: true}, t}); err == nil && isStruct(t) {
		members = codec.Schema().Fields()
	}
	zero, _ := marshal(reflect.New(t))
	isList := t.Kind() == reflect.Array || t.Kind() == reflect.Slice && (t.Elem().Kind() != reflect.Uint8 || !strings.HasPrefix(zero, `"`)) // also in the old form
	return members, isList || t.Kind() == reflect.Interface || strings.HasPrefix(zero, "[")
}

// dereference returns the conversion of a pointer to what its target is stored as.
func dereference(t reflect.Type, f convert.Form) (*convert.Conversion, convert.Form) {
	c, stored := f.Conversion(t)
	if c == nil {
		assign := func(from, to unsafe.Pointer) error {
			reflect.NewAt(t, to).Elem().Set(reflect.NewAt(t, from).Elem())
			return nil
		}
		c, stored = &convert.Conversion{As: t, Encode: assign, Decode: assign}, f
	}
	return &convert.Conversion{
		As: c.As,
		Encode: func(p, as unsafe.Pointer) error {
			if p = *(*unsafe.Pointer)(p); p == nil {
				return errNilRecord
			}
			return c.Encode(p, as)
		},
		Decode: func(as, p unsafe.Pointer) error {
			*(*unsafe.Pointer)(p) = reflect.New(t).UnsafePointer()
			return c.Decode(as, *(*unsafe.Pointer)(p))
		},
	}, stored
}

func (r record) Members(t reflect.Type) ([]convert.Member, bool) {
	members, ok := r.Form.Members(t)
	if t != r.typ || len(r.by) == 0 {
		return members, ok
	}
	// By may have a field's name in CSV, unless that is another field's json name, or its json name. The value is then as in CSV, or in
	// its natural form.
	plain, natural := columns{}, columns{natural: true}
	var known []convert.Member
	for f := range t.Fields() {
		name, skip := convert.ColumnName(f)
		if !skip && !slices.ContainsFunc(members, func(m convert.Member) bool { return m.Name == name && !slices.Equal(m.Index, f.Index) }) {
			known = append(known, convert.Member{Name: name, Index: f.Index, Form: plain})
		}
	}
	if c, _ := r.Form.Conversion(t); c != nil || hasMethods(t) {
		members = []convert.Member{{Name: Whole, Form: r.Form}}
	}
	named, _ := natural.Members(t)
	if known = append(known, named...); r.Form.(jsonForm).natural {
		slices.Reverse(known)
	}
	for i, name := range r.by {
		if at := slices.IndexFunc(known, func(m convert.Member) bool { return m.Name == name }); at >= 0 && !slices.Contains(r.by[:i], name) {
			members = slices.DeleteFunc(members, func(m convert.Member) bool {
				return m.Name == name || slices.Equal(m.Index, known[at].Index) && !slices.Contains(r.by, m.Name)
			})
			members = append(members, known[at])
		}
	}
	return members, true
}

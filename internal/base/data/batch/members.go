package batch

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/convert"
)

// field is one column of a record or a struct: a Go value at a fixed offset.
type field struct {
	name   string
	offset uintptr
	column column
	marks  map[string]string
}

// describe returns the field as Arrow has it.
func (f field) describe() arrow.Field {
	out := arrow.Field{Name: f.name, Type: f.column.dataType(), Nullable: f.column.nullable()}
	marks := maps.Collect(maps.All(f.marks))
	if isRaw(f.column) {
		marks[convert.Raw] = ""
	}
	if isEncoded(f.column) {
		marks[convert.Encoded] = ""
	}
	if len(marks) > 0 {
		out.Metadata = arrow.MetadataFrom(marks)
	}
	return out
}

func describe(fields []field) []arrow.Field {
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		out[i] = f.describe()
	}
	return out
}

// isEncoded reports whether a column has the text of values that are not strings.
func isEncoded(of column) bool {
	switch c := of.(type) {
	case convertedColumn:
		return c.typ.Kind() != reflect.String && c.dataType().ID() == arrow.STRING
	case sparseColumn:
		return isEncoded(c.value)
	}
	return false
}

func isRaw(of column) bool {
	switch c := of.(type) {
	case convertedColumn:
		return isRaw(c.column)
	case optionalColumn:
		return isRaw(c.value)
	case sparseColumn:
		return isRaw(c.value)
	case stringColumn:
		return c.raw
	}
	return false
}

// fields compiles the columns of a struct. An embedded struct is one of them, unless the form says otherwise.
func (c *compiler) fields(t reflect.Type, form convert.Form) ([]field, error) {
	members, ok := form.Members(t)
	if !ok {
		for f := range t.Fields() {
			if name, skip := convert.ColumnName(f); !skip {
				members = append(members, convert.Member{Name: name, Index: f.Index, Form: form})
			}
		}
	}
	var out []field
	seen, cleared := map[string]string{}, map[uintptr]bool{}
	for _, m := range members {
		f, depth := reflect.StructField{Type: t}, len(c.path)
		if len(m.Index) > 0 {
			f = t.FieldByIndex(m.Index)
			c.path = append(c.path, f.Name)
			if !convert.Visible(f) {
				return nil, c.unexported(t)
			}
		}
		if other, ok := seen[m.Name]; ok {
			return nil, c.unsupported("has the column name %q, as has field %s", m.Name, other)
		}
		seen[m.Name] = f.Name
		value, err := c.column(f.Type, m.Form)
		if err != nil {
			return nil, err
		}
		out = append(out, memberField(m, f.Type, routeOf(t, m.Index), value, cleared))
		c.path = c.path[:depth]
	}
	return out, nil
}

// unexported returns the error for the current field, which is one of t.
func (c *compiler) unexported(t reflect.Type) error {
	why := "is not exported; export it, or leave it out with the tag `fletch:\"-\"`"
	if t.Name() != "" {
		why += "; if you can't change " + t.String() + ", "
		if outer := slices.DeleteFunc(slices.Clone(c.path), func(name string) bool { return name == "[]" }); len(outer) > 1 {
			why += "leave out the field " + outer[len(outer)-2] + " with that tag, or "
		}
		why += registerAdvice
	}
	return &UnsupportedError{Type: c.record, Field: strings.Join(c.path, "."), Unexported: true, Why: why}
}

// route leads from a struct to a value in it, through the pointers of embedded structs.
type route struct {
	pointers []hop
	offset   uintptr // after the last pointer
}

// hop is a pointer at an offset.
type hop struct {
	offset  uintptr
	pointee reflect.Type
}

func routeOf(t reflect.Type, index []int) (r route) {
	for _, i := range index {
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
			r.pointers, r.offset = append(r.pointers, hop{r.offset, t}), 0
		}
		r.offset += t.Field(i).Offset
		t = t.Field(i).Type
	}
	return r
}

// follow returns the address of the value. At a nil pointer it returns nil, or allocates the struct if it may.
func (r *route) follow(p unsafe.Pointer, allocate bool) unsafe.Pointer {
	for _, h := range r.pointers {
		next := (*unsafe.Pointer)(unsafe.Add(p, h.offset))
		if *next == nil {
			if !allocate {
				return nil
			}
			*next = reflect.New(h.pointee).UnsafePointer()
		}
		p = *next
	}
	return unsafe.Add(p, r.offset)
}

// memberField returns the field of a member. The map has the offsets of the embedded pointers that earlier members set to nil.
func memberField(m convert.Member, t reflect.Type, r route, value column, cleared map[uintptr]bool) field {
	if m.Omit == nil && r.pointers == nil {
		return field{name: m.Name, offset: r.offset, column: value, marks: m.Marks}
	}
	f := field{name: m.Name, marks: maps.Collect(maps.All(m.Marks))}
	if m.Omit != nil {
		f.marks[convert.Omittable] = ""
		value = structColumn{[]field{{name: "value", column: value, marks: m.Marks}}}
	} else {
		value = boxed(value, true)
	}
	omit := m.Omit
	sparse := sparseColumn{
		value: value, inline: r.pointers == nil,
		get: func(p unsafe.Pointer) unsafe.Pointer {
			if p = r.follow(p, false); p != nil && omit != nil && omit(p) {
				return nil
			}
			return p
		},
		put: func(p unsafe.Pointer) unsafe.Pointer { return r.follow(p, true) },
	}
	// Records are decoded into memory that earlier ones had.
	if r.pointers == nil {
		sparse.clear = func(p unsafe.Pointer) { reflect.NewAt(t, unsafe.Add(p, r.offset)).Elem().SetZero() }
	} else if !cleared[r.pointers[0].offset] {
		cleared[r.pointers[0].offset] = true
		sparse.clear = func(p unsafe.Pointer) { *(*unsafe.Pointer)(unsafe.Add(p, r.pointers[0].offset)) = nil }
	}
	f.column = sparse
	return f
}

// boxed returns a column to which nulls can be added: a column that has its own is put into a struct. Formats recognise that struct by
// its one field, so with mark, a struct of the job that looks the same is marked.
func boxed(value column, mark bool) column {
	if value.nullable() {
		return structColumn{[]field{{name: "value", column: value}}}
	}
	if s, ok := value.(structColumn); ok && mark && len(s.fields) == 1 {
		s.fields = slices.Clone(s.fields)
		s.fields[0].marks = maps.Collect(maps.All(s.fields[0].marks))
		s.fields[0].marks[convert.Field] = ""
		return s
	}
	return value
}

// Package missingfield finds fields that no record of an input has. Formats read them as null or zero, which is right
// if only some records lack them, and hides a wrong name if all do. Each task notes the names in its part of the input,
// and the engine fails the job or warns if all tasks agree: see engine.Task.FailIfAll and WarnIfAll.
package missingfield

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
)

// A warning quotes up to maxNames names of the input, and up to maxNameRunes of each.
const (
	maxNames     = 12
	maxNameRunes = 40
	maxListBytes = 500 // of all names in a message, so that its advice is not cut off
)

// maxOthers limits the names that are noted for each struct although no field has them.
const maxOthers = 32

// Fields notes which fields of a struct an input has.
type Fields struct {
	prefix string // the path of the struct, with a dot after each name
	fields []field
	met    bool     // the input has such a struct
	others []string // names in the input that no field has
}

type field struct {
	name     string
	warns    bool   // otherwise a record that lacks it fails, or its tag says that it may be missing
	required bool   // its zero value would pass for data
	tag      string // the key of the tag that names it
	found    bool
	spelling string  // of its name in the input; empty if only directories have it
	inner    *Fields // of the structs in its values
}

// New returns the fields of a column's values: of a struct, or of the structs in a list. Other types have none.
func New(column arrow.Field) *Fields { return newFields(column, "") }

func newFields(column arrow.Field, prefix string) *Fields {
	s := &Fields{prefix: prefix}
	for _, f := range jsontext.MembersOf(column) {
		zero, ok := f.Metadata.GetValue(convert.ZeroIfAbsent)
		tag := "fletch"
		if jsontext.Marked(f, convert.Field) && ok {
			tag = "json"
		}
		s.fields = append(s.fields, field{
			name: f.Name, tag: tag, inner: newFields(f, prefix+f.Name+"."),
			warns: (f.Nullable || ok) && zero != convert.Expected, required: zero == convert.Required,
		})
	}
	return s
}

// structIn returns the struct that a type is, or has as its elements.
func structIn(t arrow.DataType) (*arrow.StructType, bool) {
	switch t := t.(type) {
	case *arrow.DictionaryType:
		return structIn(t.ValueType)
	case arrow.ListLikeType:
		return structIn(t.Elem())
	}
	s, ok := t.(*arrow.StructType)
	return s, ok
}

// Add notes the names in a type that the input has.
func (s *Fields) Add(t arrow.DataType) {
	have, ok := structIn(t)
	if !ok || len(s.fields) == 0 {
		return
	}
	s.met = true
	for _, f := range have.Fields() {
		i := slices.IndexFunc(s.fields, func(mine field) bool { return mine.name == f.Name })
		if i < 0 {
			i = slices.IndexFunc(s.fields, func(mine field) bool { return convert.NameMatches(mine.name, f.Name) })
		}
		if i >= 0 {
			s.fields[i].found, s.fields[i].spelling = true, f.Name
			s.fields[i].inner.Add(f.Type)
		} else if len(s.others) < maxOthers && !slices.Contains(s.others, f.Name) {
			s.others = append(s.others, f.Name)
		}
	}
}

// Supply notes that a field gets its values from the names of directories.
func (s *Fields) Supply(field int) { s.fields[field].found = true }

// Any reports whether the input has any of the fields.
func (s *Fields) Any() bool {
	return slices.ContainsFunc(s.fields, func(f field) bool { return f.found })
}

// Report calls warnIfAll for each field that was not found. A task without records can't tell whether the input has it.
// advice is added to the warnings.
func (s *Fields) Report(warnIfAll func(topic, text string), records bool, advice string) {
	s.eachAbsent(func(in *Fields, f field) {
		switch {
		case !f.warns:
		case records && in.met:
			warnIfAll(in.prefix+f.name, fmt.Sprintf("no record has the field {topic}, so it is always empty; "+
				"the input has %s: if one of these is meant, name it in a tag such as `%s:\"user_id\"`%s",
				in.names(), f.tag, advice))
		default:
			warnIfAll(in.prefix+f.name, "")
		}
	})
}

// eachAbsent calls visit for the fields that were not found, at any depth, with the struct that they are in.
func (s *Fields) eachAbsent(visit func(in *Fields, f field)) {
	for _, f := range s.fields {
		if !f.found {
			visit(s, f)
		}
		f.inner.eachAbsent(visit)
	}
}

// names lists names that the input has. Those that no field has come first, because one of them is probably meant.
func (s *Fields) names() string {
	names := slices.Sorted(slices.Values(s.others))
	for _, f := range s.fields {
		if f.spelling != "" {
			names = append(names, f.spelling)
		}
	}
	if s.prefix == "" {
		return List(names)
	}
	return List(names) + " in " + strings.TrimSuffix(s.prefix, ".")
}

// List quotes the first few of an input's names for a message.
func List(names []string) string { return listAtMost(names, maxNames) }

func listAtMost(names []string, most int) string {
	if len(names) == 0 {
		return "no names"
	}
	var quoted []string
	size := 0
	for i, name := range names {
		name = fmt.Sprintf("%.*q", maxNameRunes, name)
		if size += len(name) + len(", "); i == most || size > maxListBytes {
			quoted = append(quoted, "...")
			break
		}
		quoted = append(quoted, name)
	}
	return strings.Join(quoted, ", ")
}

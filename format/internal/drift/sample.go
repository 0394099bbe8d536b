package drift

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/files/columns"
)

const (
	sampleRecords  = 200
	maxSampleBytes = 1 << 20
)

// Sample compares records of a file without a schema with the fields that a job writes. It reports only what these
// fields can't have produced. The zero value is ready for use.
type Sample struct {
	changes  columns.Changes
	present  map[string]bool // by the path of a field: whether any record has it
	nullable map[string]bool // by the path of a field
}

// Wants reports whether the sample needs more than so many records and bytes. It goes on while no record has had some
// field, because a later one may have it under another name.
func (s *Sample) Wants(records int, bytes int64) bool {
	unseen := slices.Contains(slices.Collect(maps.Values(s.present)), false)
	return bytes < maxSampleBytes && (records < sampleRecords || unseen)
}

// Names compares the names in a header or an object with the fields. prefix is empty or ends in a dot.
func (s *Sample) Names(prefix string, stored []string, fields []arrow.Field) {
	if s.present == nil {
		s.present = map[string]bool{}
		s.nullable = map[string]bool{}
	}
	others := map[string]bool{}
	for _, name := range stored {
		others[name] = true
	}
	for _, f := range fields {
		path := prefix + f.Name
		s.present[path] = s.present[path] || others[f.Name]
		s.nullable[path] = f.Nullable
		delete(others, f.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(others)) {
		s.changes.Remove(prefix + name)
	}
}

// Unfit notes a column with a value that its field's type can't have produced.
func (s *Sample) Unfit(f arrow.Field) {
	now := f.Type.Name()
	if t, ok := f.Type.(*arrow.StructType); ok && jsontext.IsTime(t) {
		now = "time"
	}
	s.changes.Retype(f.Name, "another type", now)
}

// JSON compares a JSON value with a field, whose name is empty for a whole record.
func (s *Sample) JSON(text string, f arrow.Field) error {
	value, err := jsontext.ParseValue(text)
	if err == nil {
		s.value(f.Name, value, f)
	}
	return err
}

func (s *Sample) value(path string, value any, f arrow.Field) {
	if inner, ok := jsontext.Boxed(f); ok {
		s.value(path, value, inner)
		return
	}
	if value == nil || jsontext.Marked(f, convert.Raw) {
		return
	}
	if was, now := kindOf(value), writtenKind(f); was != now && (was != "integer" || now != "number") {
		s.changes.Retype(path, was, now)
		return
	}
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			s.value(path, element, f.Type.(arrow.ListLikeType).ElemField())
		}
	case map[string]any:
		s.object(path, value, f.Type)
	}
}

// object compares a JSON object with a struct or a map.
func (s *Sample) object(path string, members map[string]any, t arrow.DataType) {
	if path != "" {
		path += "."
	}
	names := slices.Sorted(maps.Keys(members))
	if entries, isMap := t.(*arrow.ListType); isMap {
		for _, key := range names {
			s.value(path+"value", members[key], entries.Elem().(*arrow.StructType).Field(1))
		}
		return
	}
	fields := t.(*arrow.StructType).Fields()
	s.Names(path, names, fields)
	for _, f := range fields {
		s.value(path+f.Name, members[f.Name], f)
	}
}

// kindOf names the kind of a JSON value that is not null.
func kindOf(value any) string {
	switch value := value.(type) {
	case bool:
		return "boolean"
	case string:
		return "string"
	case []any:
		return "array"
	case map[string]any:
		return "object"
	case json.Number:
		if !strings.ContainsAny(string(value), ".eE") {
			return "integer"
		}
	}
	return "number"
}

// writtenKind names the kind of JSON values that a field is written as.
func writtenKind(f arrow.Field) string {
	switch id := f.Type.ID(); {
	case jsontext.Marked(f, convert.Quoted):
		return "string"
	case id == arrow.BOOL:
		return "boolean"
	case arrow.IsInteger(id), id == arrow.DURATION:
		return "integer"
	case arrow.IsFloating(id), id == arrow.DECIMAL128:
		return "number"
	case jsontext.IsObject(f.Type), id == arrow.STRUCT && !jsontext.IsTime(f.Type.(*arrow.StructType)):
		return "object"
	case arrow.IsListLike(id):
		return "array"
	}
	return "string"
}

// Changes is like Compare.
func (s *Sample) Changes() columns.Changes {
	for _, path := range slices.Sorted(maps.Keys(s.present)) {
		if !s.present[path] {
			s.changes.Add(path, s.nullable[path])
		}
	}
	return s.changes
}

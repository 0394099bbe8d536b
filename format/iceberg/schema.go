package iceberg

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"fletch/format/internal/table"
)

// schema is the schema by which a snapshot is read. It also finds dropped fields, which partition specs and equality deletes may still use.
type schema struct {
	table.Schema
	names map[int32][]string // the name mapping; nil if there is none

	mu     sync.Mutex
	paths  map[int32][]*table.Field // the structs around each field, and then the field
	others []part                   // the schemas that are not yet in paths, from the oldest on
}

func newSchema(m *metadata, id int32) (_ *schema, err error) {
	s := &schema{ByID: true, paths: map[int32][]*table.Field{}}
	s.others = slices.SortedFunc(slices.Values(m.Schemas), func(a, b part) int { return cmp.Compare(a.SchemaID, b.SchemaID) })
	var mappings []mapping
	if text := m.Properties.NameMapping; text == "" {
		s.WithoutIDs = "and the table has no name mapping: set its property schema.name-mapping.default"
	} else if err := parsePart([]byte(text), &mappings); err != nil {
		s.WithoutIDs = "and the table's name mapping is invalid: correct its property schema.name-mapping.default"
	} else {
		s.names = map[int32][]string{}
		s.addNames(mappings)
	}
	i := slices.IndexFunc(m.Schemas, func(p part) bool { return p.SchemaID == id })
	if i < 0 {
		return nil, damaged("the metadata file", fmt.Errorf("it lacks schema %d", id))
	}
	s.Fields, err = s.add(m.Schemas[i])
	return s, err
}

type mapping struct {
	ID     *int32 `json:"field-id"`
	Names  []string
	Fields []mapping
}

func (s *schema) addNames(mappings []mapping) {
	for _, m := range mappings {
		if m.ID != nil {
			s.names[*m.ID] = append(s.names[*m.ID], m.Names...)
		}
		s.addNames(m.Fields)
	}
}

// add parses a schema, and adds its fields to paths.
func (s *schema) add(p part) (fields []*table.Field, err error) {
	var declared array[fieldJSON]
	if err = parsePart(p.Fields, &declared); err == nil {
		fields, err = s.convert(declared, map[int32]bool{}, 1)
	}
	if err != nil {
		return nil, damaged(fmt.Sprint("schema ", p.SchemaID), err)
	}
	s.addPaths(nil, fields)
	return fields, nil
}

func (s *schema) addPaths(around, fields []*table.Field) {
	for _, f := range fields {
		path := append(slices.Clip(around), f)
		if s.paths[f.ID] == nil {
			s.paths[f.ID] = path
		}
		if f.Kind == table.Struct {
			s.addPaths(path, f.Fields)
		}
	}
}

// path returns an element of paths, or nil. A dropped field has its last type, which is the widest.
func (s *schema) path(id int32) ([]*table.Field, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; s.paths[id] == nil && len(s.others) > 0; s.others = s.others[:len(s.others)-1] {
		if _, err := s.add(s.others[len(s.others)-1]); err != nil {
			return nil, err
		}
	}
	return s.paths[id], nil
}

type fieldJSON struct {
	ID       *int32
	Name     string
	Required bool
	Type     json.RawMessage
	Default  json.RawMessage `json:"initial-default"`
}

type typeJSON struct {
	Type                string
	Fields              array[fieldJSON]
	Element, Key, Value json.RawMessage
	ElementID           *int32 `json:"element-id"`
	KeyID               *int32 `json:"key-id"`
	ValueID             *int32 `json:"value-id"`
	ElementRequired     bool   `json:"element-required"`
	ValueRequired       bool   `json:"value-required"`
}

func (s *schema) convert(declared []fieldJSON, seen map[int32]bool, depth int) (fields []*table.Field, _ error) {
	for _, d := range declared {
		if depth > table.MaxDepth {
			return nil, fmt.Errorf("column %.100q is nested more than %d levels deep", d.Name, table.MaxDepth)
		}
		if d.ID == nil || seen[*d.ID] {
			return nil, fmt.Errorf("column %.100q has no ID of its own", d.Name)
		}
		seen[*d.ID] = true
		f := &table.Field{Name: d.Name, ID: *d.ID, Stored: s.names[*d.ID], Required: d.Required}
		inner, err := setType(f, d.Type)
		if err == nil {
			f.Fields, err = s.convert(inner, seen, depth+1)
		}
		if err != nil {
			return nil, err
		}
		if f.Default, err = parseDefault(f, d.Default); err != nil {
			f.Kind, f.Fields, f.Default = table.Null, nil, nil
			f.Unsupported = cmp.Or(f.Unsupported, fmt.Sprintf("has the unsupported initial-default %.100s", d.Default))
		}
		fields = append(fields, f)
	}
	return fields, nil
}

var primitives = map[string]table.Kind{
	"unknown": table.Null, "boolean": table.Bool, "int": table.Int32, "long": table.Int64, "float": table.Float32, "double": table.Float64,
	"date": table.Date, "time": table.Time, "timestamp": table.Timestamp, "timestamptz": table.Timestamp,
	"timestamp_ns": table.TimestampNanos, "timestamptz_ns": table.TimestampNanos,
	"string": table.String, "uuid": table.UUID, "binary": table.Binary, "variant": table.Variant,
}

// setType sets the type of a field, and returns the fields within it.
func setType(f *table.Field, text json.RawMessage) (inner []fieldJSON, _ error) {
	var t typeJSON
	if json.Unmarshal(text, &t.Type) != nil {
		if err := json.Unmarshal(text, &t); err != nil {
			return nil, fmt.Errorf("the type of column %.100q: %w", f.Name, err)
		}
	}
	f.Type = strings.ToLower(t.Type)
	switch kind, ok := primitives[f.Type]; {
	case ok:
		f.Kind, f.Local = kind, f.Type == "timestamp"
	case f.Type == "struct":
		f.Kind, inner = table.Struct, t.Fields
	case f.Type == "list":
		f.Kind, inner = table.List, []fieldJSON{{t.ElementID, "element", t.ElementRequired, t.Element, nil}}
	case f.Type == "map":
		f.Kind, inner = table.Map, []fieldJSON{{t.KeyID, "key", true, t.Key, nil}, {t.ValueID, "value", t.ValueRequired, t.Value, nil}}
	case isSpatial(f):
		f.Kind = table.Binary
	case matches(f.Type, "decimal(%d,%d)", &f.Precision, &f.Scale):
		f.Kind = table.Decimal
	case matches(f.Type, "fixed[%d]", &f.Length):
		f.Kind = table.Fixed
	default:
		f.Unsupported = fmt.Sprintf("has the unknown type %.100q", t.Type)
	}
	return inner, nil
}

// matches parses the whole name of a type or a transform that has parameters.
func matches(name, format string, parameters ...any) bool {
	_, err := fmt.Sscanf(withoutSpace(name)+"\n", format+"\n", parameters...)
	return err == nil
}

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }

// isSpatial reports whether a field has shapes in the WKB encoding.
func isSpatial(f *table.Field) bool {
	name, _, _ := strings.Cut(f.Type, "(")
	name = strings.TrimSpace(name)
	return name == "geometry" || name == "geography"
}

// emptyDefaults has the only defaults of nested types that a table.Field can express.
var emptyDefaults = map[table.Kind][]string{
	table.Struct: {"{}"}, table.List: {"[]"}, table.Map: {`{"keys":[],"values":[]}`, `{"values":[],"keys":[]}`},
}

func parseDefault(f *table.Field, value json.RawMessage) (table.Value, error) {
	text := string(value)
	switch {
	case text == "" || text == "null":
		return nil, nil
	case slices.Contains(emptyDefaults[f.Kind], withoutSpace(text)):
		return table.Value{1}, nil
	case isSpatial(f) || text[0] == '{' || text[0] == '[' || text[0] == '"' && json.Unmarshal(value, &text) != nil:
		return nil, errors.ErrUnsupported
	case f.Kind == table.Binary || f.Kind == table.Fixed:
		return hex.AppendDecode(table.Value{}, []byte(text))
	}
	return f.Parse(text)
}

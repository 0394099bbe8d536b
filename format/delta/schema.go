package delta

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fletch/format/internal/table"
)

const maxSchemaBytes = 8 << 20

// schema is the schema of one version. The only stored name of a field is its physical name, which partition values and statistics use too.
type schema struct {
	table.Schema
	mapped     bool
	partitions []*table.Field
	statsPaths map[*table.Field][]string // of the fields whose statistics can be used
	ids        map[int32]bool
	writing    bool // files get the IDs of mapped columns, even if readers go by their names
}

// typeJSON is a type that is not just a name.
type typeJSON struct {
	Type                                     string
	Fields                                   []fieldJSON
	ElementType, KeyType, ValueType, SQLType json.RawMessage
	ContainsNull, ValueContainsNull          bool
}

type fieldJSON struct {
	Name     string
	Type     json.RawMessage
	Nullable bool
	Metadata struct {
		ID           *int32                              `json:"delta.columnMapping.id"`
		PhysicalName string                              `json:"delta.columnMapping.physicalName"`
		TypeChanges  []struct{ FromType, ToType string } `json:"delta.typeChanges"`
		Collations   json.RawMessage                     `json:"__COLLATIONS"`
		columnRules
	}
}

// newSchema returns an error unless Fletch can read a table with this header.
func newSchema(h header) (*schema, error) { return new(schema).parse(h) }

func (s *schema) parse(h header) (*schema, error) {
	m := h.Metadata
	s.statsPaths, s.ids = map[*table.Field][]string{}, map[int32]bool{}
	if err := cmp.Or(h.Protocol.check(), m.check(), s.setMapping(h)); err != nil {
		return nil, err
	}
	var root table.Field
	if err := s.parseType(&root, []byte(m.SchemaString), nil); err != nil {
		return nil, err
	}
	if s.Fields = root.Fields; root.Kind != table.Struct {
		return nil, damaged("the schema is not a struct")
	}
	for _, name := range m.PartitionColumns {
		i := slices.IndexFunc(s.Fields, func(f *table.Field) bool { return strings.EqualFold(f.Name, name) })
		if i < 0 || s.Fields[i].Kind >= table.Variant || slices.Contains(s.partitions, s.Fields[i]) {
			return nil, damaged("the partition column %.100q is missing, nested or repeated", name)
		}
		s.partitions = append(s.partitions, s.Fields[i])
	}
	return s, nil
}

func (m *metadata) check() error {
	const maxIDBytes = 200
	switch {
	case !strings.EqualFold(m.Format.Provider, "parquet"):
		return table.Errorf("its files have the format %.100q: convert them to Parquet", m.Format.Provider)
	case len(m.SchemaString) > maxSchemaBytes:
		return damaged("the schema has more than %d bytes", maxSchemaBytes)
	case m.ID == "" || len(m.ID) > maxIDBytes:
		return damaged("the table has the ID %.100q", m.ID)
	}
	return nil
}

func (s *schema) setMapping(h header) error {
	switch mode := h.Metadata.property("delta.columnMapping.mode"); {
	case mode == "" || mode == "none":
	case !h.Protocol.mapsColumns():
		if strings.Contains(h.Metadata.SchemaString, "delta.columnMapping.physicalName") { // the files may have either name
			return table.Errorf("it maps its columns, but its protocol lacks the feature columnMapping: add that feature")
		}
	case mode == "name":
		s.mapped, s.ByID = true, s.writing
	case mode == "id":
		s.mapped, s.ByID, s.WithoutIDs = true, true, "which the column mapping mode id requires: rewrite the file"
	default:
		return table.Errorf("it has the unknown column mapping mode %.100q: read a copy with the mode name, id or none", mode)
	}
	return nil
}

// parseType sets the type of the field at a path.
func (s *schema) parseType(f *table.Field, text []byte, path []string) error {
	if len(path) > table.MaxDepth {
		return table.Errorf("column %.100q is nested more than %d levels deep", f.Name, table.MaxDepth)
	}
	var t typeJSON
	if json.Unmarshal(text, &t.Type) != nil {
		if err := json.Unmarshal(text, &t); err != nil {
			return damaged("the schema is invalid: %w", err)
		}
	}
	inner := func(name string, text []byte, nullable bool) error {
		part := &table.Field{Name: name, ID: -1, Required: !nullable}
		f.Fields = append(f.Fields, part)
		return s.parseType(part, text, append(slices.Clip(path), name))
	}
	switch f.Type = t.Type; t.Type {
	case "struct":
		f.Kind = table.Struct
		return s.parseFields(f, t.Fields, path)
	case "array":
		f.Kind = table.List
		return inner("element", t.ElementType, t.ContainsNull)
	case "map":
		f.Kind = table.Map
		return cmp.Or(inner("key", t.KeyType, false), inner("value", t.ValueType, t.ValueContainsNull))
	case "udt": // a user-defined type of Spark. The longer path limits the recursion, and matches no statistics.
		return s.parseType(f, t.SQLType, append(slices.Clip(path), ""))
	}
	p := primitive(t.Type)
	f.Kind, f.Precision, f.Scale, f.Unsupported, f.Local = p.Kind, p.Precision, p.Scale, p.Unsupported, t.Type == "timestamp_ntz"
	return nil
}

var (
	kinds = map[string]table.Kind{
		"void": table.Null, "boolean": table.Bool,
		"byte": table.Int8, "short": table.Int16, "integer": table.Int32, "long": table.Int64,
		"float": table.Float32, "double": table.Float64,
		"date": table.Date, "timestamp": table.Timestamp, "timestamp_ntz": table.Timestamp,
		"string": table.String, "binary": table.Binary, "variant": table.Variant,
	}
	decimalType = regexp.MustCompile(`^decimal(?:\( *(\d\d?) *, *(\d\d?) *\))?$`)
	charType    = regexp.MustCompile(`^(?:var)?char\(\d+\)$`)
)

// primitive returns a field that has only the type with a name.
func primitive(name string) *table.Field {
	f := &table.Field{Type: name}
	if kind, ok := kinds[name]; ok {
		f.Kind = kind
	} else if m := decimalType.FindStringSubmatch(name); m != nil {
		f.Kind, f.Precision, f.Scale = table.Decimal, int32(numberOr(m[1], 10)), int32(numberOr(m[2], 0))
	} else if charType.MatchString(name) {
		f.Kind = table.String
	} else {
		f.Unsupported = fmt.Sprintf("has the unsupported type %.100s", name)
	}
	return f
}

func (s *schema) parseFields(parent *table.Field, fields []fieldJSON, outer []string) error {
	names := map[string]bool{}
	for _, in := range fields {
		name, id := in.Name, new(int32(len(s.ids)))
		if s.mapped {
			name = in.Metadata.PhysicalName
		}
		if s.ByID {
			id = in.Metadata.ID
		}
		if s.mapped && name == "" || names[name] || id == nil || *id < 0 || s.ids[*id] {
			return damaged("column %.100q has no physical name or ID of its own", in.Name)
		}
		names[name], s.ids[*id] = true, true
		f, path := &table.Field{Name: in.Name, ID: *id, Stored: []string{name}, Required: !in.Nullable}, append(slices.Clip(outer), name)
		if err := s.parseType(f, in.Type, path); err != nil {
			return err
		}
		if s.writing {
			if err := in.Metadata.applyTo(f); err != nil {
				return err
			}
		}
		for _, c := range in.Metadata.TypeChanges {
			if !widens(primitive(c.FromType), primitive(c.ToType)) {
				f.Kind, f.Fields, f.Unsupported = table.Null, nil, fmt.Sprintf("has the unknown type change from %.50s to %.50s", c.FromType, c.ToType)
			}
		}
		if parent.Fields = append(parent.Fields, f); in.Metadata.Collations == nil { // otherwise the bounds may be in another order
			s.statsPaths[f] = path
		}
	}
	return nil
}

// constants parses the partition values of a file. An invalid one gets a length that fits no type, so it fails only the jobs that read it.
func (s *schema) constants(values map[string]*string) []table.Constant {
	out := make([]table.Constant, len(s.partitions))
	for i, f := range s.partitions {
		out[i].ID = f.ID
		if text := partitionValue(values, f.Stored[0]); text != "" {
			var err error
			if out[i].Value, err = f.Parse(text); err != nil {
				out[i].Value = table.Value{}
			}
		}
	}
	return out
}

// partitionValue returns "" for null.
func partitionValue(values map[string]*string, column string) string {
	if text, ok := values[column]; ok {
		return orZero(text)
	}
	for name, text := range values {
		if strings.EqualFold(name, column) {
			return orZero(text)
		}
	}
	return ""
}

package tablecheck

import (
	"encoding/json"
	"errors"
	"iter"
)

// dataType is a nested type in a schema of Delta Lake or Iceberg. A schema is itself a struct.
type dataType struct {
	ID     int     `json:"schema-id"`
	Fields []field `json:"fields"`
	// The parts of lists and maps, as Iceberg and as Delta Lake name them.
	Element     *dataType `json:"element"`
	Key         *dataType `json:"key"`
	Value       *dataType `json:"value"`
	ElementType *dataType `json:"elementType"`
	KeyType     *dataType `json:"keyType"`
	ValueType   *dataType `json:"valueType"`
}

// field is a column, or a field of a struct.
type field struct {
	ID       int              `json:"id"`
	Name     string           `json:"name"`
	Type     *dataType        `json:"type"`
	Default  *json.RawMessage `json:"initial-default"` // Iceberg's value for the rows of files that lack the field
	Metadata struct {
		PhysicalName string `json:"delta.columnMapping.physicalName"`
	} `json:"metadata"`
}

// parseSchema leaves primitive types empty. They are strings, which encoding/json skips and reports at the end. An UnmarshalJSON method would
// parse each level of nesting again, which takes quadratic time.
func parseSchema(text []byte) (*dataType, error) {
	t, err := decode[dataType](text)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && e.Value == "string" {
		err = nil
	}
	return &t, err
}

// fields yields the fields at all levels, each with the ID of the field that contains it, or 0.
func (t *dataType) fields() iter.Seq2[int, *field] {
	return func(yield func(int, *field) bool) { t.walk(0, yield) }
}

func (t *dataType) walk(parent int, yield func(int, *field) bool) bool {
	if t == nil {
		return true
	}
	for i := range t.Fields {
		if f := &t.Fields[i]; !yield(parent, f) || !f.Type.walk(f.ID, yield) {
			return false
		}
	}
	for _, part := range [...]*dataType{t.Element, t.Key, t.Value, t.ElementType, t.KeyType, t.ValueType} {
		if !part.walk(parent, yield) {
			return false
		}
	}
	return true
}

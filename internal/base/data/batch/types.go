package batch

import (
	"encoding/json"
	"reflect"

	"fletch/internal/base/data/convert"
)

// KV is a key with a value.
type KV[K, V any] struct {
	Key   K `fletch:"key" json:"key"`
	Value V `fletch:"value" json:"value"`
}

// Optional is a value that may be absent, as in the result of an outer join.
type Optional[T any] struct {
	Value T
	Valid bool // false: the value is absent, and Value has no meaning
}

// MarshalJSON writes the value, or null if there is none.
func (o Optional[T]) MarshalJSON() ([]byte, error) {
	if !o.Valid {
		return []byte("null"), nil
	}
	return json.Marshal(o.Value)
}

// UnmarshalJSON reads the value, or null as none.
func (o *Optional[T]) UnmarshalJSON(text []byte) error {
	*o = Optional[T]{Valid: string(text) != "null"}
	if !o.Valid {
		return nil
	}
	return json.Unmarshal(text, &o.Value)
}

// Some returns a present value.
func Some[T any](v T) Optional[T] { return Optional[T]{Value: v, Valid: true} }

// isStoredByFields reports whether each field of a struct is stored by itself.
func isStoredByFields(f reflect.StructField) bool {
	return !skipped(f) && !convert.IsTime(f.Type) && !isConverted(f.Type)
}

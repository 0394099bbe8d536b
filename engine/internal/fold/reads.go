package fold

import (
	"reflect"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/rowhash"
)

// Reads returns the fields of a record that a state depends on. A count reads only whether the record takes part.
func (p *Placed) Reads() (fields []rowhash.Field) {
	of := p.Of
	if len(of) == 0 {
		of = []batch.KeyField{{Type: reflect.TypeFor[struct{}]()}}
	}
	for _, f := range of {
		fields = append(fields, rowhash.Field{KeyField: f, Valid: p.Valid})
	}
	return fields
}

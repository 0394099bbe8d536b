package aggregate

import (
	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/rowhash"
)

// reads returns the fields of a record that the exchange uses.
func (x *Keyed) reads() []rowhash.Field {
	fields := []rowhash.Field{}
	for _, f := range x.Key {
		fields = append(fields, rowhash.Field{KeyField: f})
	}
	if x.Fold.Reads == nil {
		fields = append(fields, rowhash.Field{KeyField: x.Value})
	}
	return append(fields, x.Fold.Reads...)
}

// fields returns the places of those fields.
func (x *Keyed) fields() (places []batch.KeyField) {
	for _, f := range x.reads() {
		places = append(places, f.KeyField)
	}
	return places
}

// Coverage returns what the checksum of the exchange covers. What a combiner writes depends on its memory, so that is
// its input, as far as the fold reads it.
func (x *Keyed) Coverage() exec.Coverage {
	if x.Fold.Counts {
		return exec.Coverage{Counts: true}
	}
	return exec.Coverage{Input: x.reads()}
}

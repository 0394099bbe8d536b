package fold

import (
	"reflect"
	"slices"

	"fletch/internal/base/data/batch"
)

// carries reports whether values of a type have a field at an offset that crosses a shuffle as it would by itself.
// That is not known if a part of the type encodes itself.
func carries(t reflect.Type, offset uintptr) bool {
	if offset >= t.Size() {
		return false
	}
	codec, err := batch.RowCodecOf(t)
	return err == nil && !codec.Converts()
}

// KeyCopies returns aggregate.Keyed.KeyCopies: the places of the key in the records that states select. Only a single
// string is its own normalised key.
func (s *Summary) KeyCopies() (offsets []uintptr) {
	if len(s.Key) != 1 || s.Key[0].Type != reflect.TypeFor[string]() {
		return nil
	}
	for _, p := range s.States {
		// A state that skips records may stay zero.
		if !p.Selects || p.Valid != nil {
			continue
		}
		if offset := s.Key[0].Offset - p.Of[0].Offset; carries(p.Of[0].Type, offset) {
			offsets = append(offsets, p.At+offset)
		}
	}
	return offsets
}

// borrows returns aggregate.Fold.Borrows.
func (s *Summary) borrows() bool {
	return !slices.ContainsFunc(s.States, func(p Placed) bool {
		return !p.Selects && (p.Custom || batch.RowPointed(p.Type) != nil)
	})
}

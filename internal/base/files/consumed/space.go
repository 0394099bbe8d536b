package consumed

import "crypto/sha256"

// Space separates the keys of one job from those of the others in a list. The zero value is the space of format 1.
type Space Key

// SpaceOf returns the space with a name. That of the empty name is zero.
func SpaceOf(name string) (s Space) {
	if name != "" {
		sum := sha256.Sum256([]byte(name))
		copy(s[:], sum[:])
	}
	return s
}

// Translate moves an entry into the space, or back.
func (s Space) Translate(e Entry) Entry {
	for i := range s {
		e[i] ^= s[i]
	}
	return e
}

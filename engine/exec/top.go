package exec

import (
	"bytes"
	"unsafe"

	"fletch/engine/batch"
)

// Top is the order of a TopN, for one task.
type Top struct {
	N int
	// Keys has the key of each criterion. Together they are the sort key.
	Keys []SortKey
	// Field is the field that the first criterion returns. Its Type is nil if that is not known.
	Field      batch.KeyField
	Descending bool // the first criterion
}

// Key is the SortKey of all criteria.
func (top *Top) Key(dst []byte, rec unsafe.Pointer) []byte {
	for _, key := range top.Keys {
		dst = key(dst, rec)
	}
	return dst
}

// KeyUpTo is Key for an empty dst. It stops and returns false as soon as the key is greater than as much of a cutoff, unless that is nil.
func (top *Top) KeyUpTo(dst []byte, rec unsafe.Pointer, cutoff []byte) ([]byte, bool) {
	for _, key := range top.Keys {
		if dst = key(dst, rec); cutoff != nil && bytes.Compare(dst, cutoff[:min(len(dst), len(cutoff))]) > 0 {
			return dst, false
		}
	}
	return dst, true
}

package join

import (
	"unsafe"

	"fletch/internal/base/data/batch"
)

// recentKeys is a direct-mapped cache of keys. Its size is fixed, so what it knows depends only on the keys that it has seen.
type recentKeys [1 << recentLog]struct {
	size  uint8 // the length plus one
	bytes [63]byte
}

const (
	recentLog   = 13
	recentBytes = int64(unsafe.Sizeof(recentKeys{}))
)

// add adds a key, and reports whether it is new. It may say so of any key, and does of all that are longer than an entry.
func (r *recentKeys) add(keys *batch.Vector, i int) bool {
	key, entry := keys.Key(i), &r[keys.Words[i].Hash>>(64-recentLog)]
	if len(key) > len(entry.bytes) {
		return true
	}
	if int(entry.size) == len(key)+1 && string(entry.bytes[:len(key)]) == key {
		return false
	}
	entry.size = uint8(copy(entry.bytes[:], key) + 1)
	return true
}

// Package consumed keeps the list of the input files that an output has consumed, which is the index of its ledger. A List answers whether a listed file is in it, without
// holding it in memory. A Change is what one job adds: the listing makes it, it travels with the job, and the commit applies it. The package
// knows hashes and bytes, not where files are. The format is in docs/format/ledger.md#the-index.
package consumed

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

const (
	keyBytes   = 12
	entryBytes = 16
)

// Entry stands for one version of a file: its key, then a hash of the version. A fixed size lets a List find an entry with one read, and
// keeps a Change small.
type Entry [entryBytes]byte

// Key is a hash of a file's name. Among a billion names, two have the same key with a probability below 1e-11.
type Key [keyBytes]byte

// EntryOf returns the entry of a file. The version is any text that changes with the content.
func EntryOf(name string, size int64, version []byte) (e Entry) {
	var room [256]byte // spares most files an allocation
	sum := sha256.Sum256(append(room[:0], name...))
	copy(e[:keyBytes], sum[:])
	sum = sha256.Sum256(append(binary.BigEndian.AppendUint64(room[:0], uint64(size)), version...))
	copy(e[keyBytes:], sum[:])
	return e
}

// Key identifies the file in all its versions.
func (e Entry) Key() Key { return Key(e[:keyBytes]) }

// Value returns the rest of the entry: the hash of a version, or what With has put there.
func (e Entry) Value() uint32 { return binary.BigEndian.Uint32(e[keyBytes:]) }

// With returns an entry with the same key and another value.
func (e Entry) With(value uint32) Entry {
	binary.BigEndian.PutUint32(e[keyBytes:], value)
	return e
}

// Salt stands for the arguments under which a file was consumed. A list has it combined with the file's version, so the
// file matches only under these.
type Salt uint32

// Salted returns the entry that a list has for a file.
func (e Entry) Salted(s Salt) Entry { return e.With(e.Value() ^ uint32(s)) }

// Sorted sorts entries in place, and returns one for each key.
func Sorted(entries []Entry) []Entry {
	slices.SortFunc(entries, compare)
	return slices.CompactFunc(entries, func(a, b Entry) bool { return compare(a, b) == 0 })
}

// compare orders entries by the bytes of their keys.
func compare(a, b Entry) int {
	if x, y := binary.BigEndian.Uint64(a[:]), binary.BigEndian.Uint64(b[:]); x != y {
		return cmp.Compare(x, y)
	}
	return cmp.Compare(binary.BigEndian.Uint32(a[8:]), binary.BigEndian.Uint32(b[8:]))
}

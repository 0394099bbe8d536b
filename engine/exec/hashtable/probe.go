package hashtable

import (
	"slices"
	"unsafe"

	"fletch/engine/batch"
)

// begin returns the place where the search for a key with this hash begins. The loops over vectors of keys repeat its
// expression, as the compiler does not keep the table's fields in registers there.
func (t *Table[A]) begin(hash uint64) uint64 { return hash * t.factor >> (t.shift & 63) }

// Locate finds the slot of each key and adds the keys that are missing. The caller has called Reserve for them. at[i] is the place
// of keys.Words[i] and is valid until the next Locate. fresh[i] tells that the key was added, with a zero accumulator.
func (t *Table[A]) Locate(keys *batch.Vector, at []uint32, fresh []bool) {
	words := keys.Words
	at, fresh = at[:len(words)], fresh[:len(words)]
	t.prepare(words)
	slots, factor, shift := t.slots, t.factor, t.shift&63
	for i := range words {
		if i%warmKeys == 0 {
			t.warm(words, i)
		}
		w := &words[i]
		place := w.Hash * factor >> shift
		if s := &slots[place]; s.lo == w.Lo && s.hi == w.Hi { // most keys are short, known and in their first slot
			at[i], fresh[i] = uint32(place), false
		} else {
			at[i], fresh[i] = t.locate(w, keys.Long[i])
		}
	}
}

// CountKeys adds one to the count of each key. It does what Locate and a loop over the places would do, in one pass.
func CountKeys(t *Table[int64], keys *batch.Vector) {
	words := keys.Words
	t.prepare(words)
	slots, factor, shift := t.slots, t.factor, t.shift&63
	for i := range words {
		if i%warmKeys == 0 {
			t.warm(words, i)
		}
		w := &words[i]
		if s := &slots[w.Hash*factor>>shift]; s.lo == w.Lo && s.hi == w.Hi {
			s.acc++
		} else {
			place, _ := t.locate(w, keys.Long[i])
			slots[place].acc++
		}
	}
}

// Find looks for keys and adds none. at[i] is the place of keys.Words[i] if found[i] is true.
func (t *Table[A]) Find(keys *batch.Vector, at []uint32, found []bool) {
	words := keys.Words
	at, found = at[:len(words)], found[:len(words)]
	for i := range words {
		if i%warmKeys == 0 {
			t.warm(words, i)
		}
		at[i], found[i] = t.find(&words[i], keys.Long[i])
	}
}

// prepare precedes the searches that may add words.
func (t *Table[A]) prepare(words []batch.Words) {
	if t.clustered {
		t.scatter()
	}
	if !t.fits(len(words)) {
		panic("hashtable: there is no room for the keys; call Reserve first")
	}
}

const (
	// cachedBytes is the size of a table that stays in the processor's cache by itself.
	cachedBytes = 128 << 10
	// warmKeys is how many slots are loaded at a time. A processor that is asked for many more drops some, or has to wait.
	warmKeys = 32
)

// warm precedes the searches for warmKeys words, from the given one on. It loads the slots where those for the next warmKeys begin
// into the processor's cache, so that their cache misses overlap with each other and with these searches.
func (t *Table[A]) warm(words []batch.Words, from int) {
	size := unsafe.Sizeof(slot[A]{})
	if uintptr(len(t.slots))*size <= cachedBytes {
		return
	}
	words = toWarm(words, from)
	prefetch(unsafe.SliceData(words), len(words), (*byte)(unsafe.Pointer(unsafe.SliceData(t.slots))), size, t.factor, t.shift)
}

// toWarm returns the keys whose memory is loaded before those from the given one on are used.
func toWarm[K any](keys []K, from int) []K {
	if from == 0 {
		return keys[:min(2*warmKeys, len(keys))]
	}
	return keys[min(from+warmKeys, len(keys)):min(from+2*warmKeys, len(keys))]
}

// locate searches for a key and adds it if it is missing. The argument long has the bytes of a long key.
func (t *Table[A]) locate(w *batch.Words, long string) (place uint32, fresh bool) {
	if w.Hi == batch.LongTag {
		return t.locateLong(w, long)
	}
	mask := uint64(len(t.slots) - 1)
	for i := t.begin(w.Hash); ; i = (i + 1) & mask {
		s := &t.slots[i]
		if s.lo == w.Lo && s.hi == w.Hi {
			return uint32(i), false
		}
		if s.hi == 0 {
			s.lo, s.hi = w.Lo, w.Hi
			t.added(w, i)
			return uint32(i), true
		}
	}
}

func (t *Table[A]) locateLong(w *batch.Words, key string) (place uint32, fresh bool) {
	mask := uint64(len(t.slots) - 1)
	for i := t.begin(w.Hash); ; i = (i + 1) & mask {
		s := &t.slots[i]
		if s.hi >= batch.LongTag && s.lo == w.Lo && t.long.at(s.hi) == key {
			return uint32(i), false
		}
		if s.hi == 0 {
			mark, bytes := t.long.add(key)
			if bytes > 0 {
				t.must(bytes)
			}
			s.lo, s.hi = w.Lo, mark
			t.added(w, i)
			return uint32(i), true
		}
	}
}

// added counts a key that has been added at a place.
func (t *Table[A]) added(w *batch.Words, place uint64) {
	passed := (place - t.begin(w.Hash)) & uint64(len(t.slots)-1)
	t.used++
	t.probes += int64(passed) + 1
	t.clustered = t.clustered || passed > maxProbes
}

// Probes returns how many slots the searches for all keys that were ever added have looked at.
func (t *Table[A]) Probes() int64 { return t.probes }

// maxProbes is the longest search that chance explains. With three quarters of the slots in use, one key in a billion needs more.
const maxProbes = 512

// scatter moves the keys to the places that another factor gives them.
func (t *Table[A]) scatter() {
	copies := t.slotBytes(t.used)
	t.must(copies)
	defer t.give(copies)
	keys := slices.Clone(t.Compact().slots)
	clear(t.slots)
	t.factor, t.clustered = mix(t.factor), false
	t.place(keys)
}

// find searches for a key. The argument long has the bytes of a long key.
func (t *Table[A]) find(w *batch.Words, long string) (place uint32, found bool) {
	mask := uint64(len(t.slots) - 1)
	for i := t.begin(w.Hash); ; i = (i + 1) & mask {
		s := &t.slots[i]
		switch {
		case s.hi == 0:
			return 0, false
		case s.lo != w.Lo:
		case s.hi == w.Hi, w.Hi == batch.LongTag && s.hi > batch.LongTag && t.long.at(s.hi) == long:
			return uint32(i), true
		}
	}
}

package hashtable

import (
	"unsafe"

	"fletch/internal/base/data/batch"
)

// begin returns the place where the search for a key with this hash begins. The loops over vectors of keys repeat its
// expression, as the compiler does not keep the table's fields in registers there.
func (t *Table) begin(hash uint64) uint64 { return hash * t.factor >> (t.shift & 63) }

// Locate finds the slot of each key and adds the keys that are missing. The caller has called Reserve for them. at[i] is the place
// of keys.Words[i] and is valid until the next Locate. fresh[i] tells that the key was added, with a zero accumulator.
func (t *Table) Locate(keys *batch.Vector, at []uint32, fresh []bool) {
	words := keys.Words
	at, fresh = at[:len(words)], fresh[:len(words)]
	finds := t.prepare(words)
	slots, factor, shift := t.slots.Values, t.factor, t.shift&63
	for i := range words {
		if i%warmKeys == 0 {
			t.warm(keys, i, finds)
		}
		w := &words[i]
		place := w.Hash * factor >> shift
		if s := (*slot)(slots.At(int(place))); s.lo == w.Lo && s.hi == w.Hi { // most keys are short, known and in their first slot
			at[i], fresh[i] = uint32(place), false
		} else {
			at[i], fresh[i] = t.locate(w, keys.Long[i])
		}
	}
}

// Count adds one to the accumulator of each key, which is an int64. It does what Locate and a loop over the places would do, in one pass.
func (t *Table) Count(keys *batch.Vector) {
	words := keys.Words
	finds := t.prepare(words)
	type counted struct {
		slot
		count int64
	}
	slots, factor, shift := unsafe.Slice((*counted)(t.slots.First), t.slots.n), t.factor, t.shift&63
	for i := range words {
		if i%warmKeys == 0 {
			t.warm(keys, i, finds)
		}
		w := &words[i]
		if s := &slots[w.Hash*factor>>shift]; s.lo == w.Lo && s.hi == w.Hi {
			s.count++
		} else {
			place, _ := t.locate(w, keys.Long[i])
			slots[place].count++
		}
	}
}

// Find looks for keys and adds none. at[i] is the place of keys.Words[i] if found[i] is true.
func (t *Table) Find(keys *batch.Vector, at []uint32, found []bool) {
	words := keys.Words
	at, found = at[:len(words)], found[:len(words)]
	for i := range words {
		if i%warmKeys == 0 {
			t.warm(keys, i, true)
		}
		at[i], found[i] = t.find(&words[i], keys.Long[i])
	}
}

// prepare precedes the searches that may add words. It reports whether these are likely to find keys, as more than a
// few of the last ones did.
func (t *Table) prepare(words []batch.Words) (finds bool) {
	if t.clustered {
		t.scatter()
	}
	finds = t.used-t.last.used <= t.last.searches/8*7
	t.last.used, t.last.searches = t.used, len(words)
	if !t.fits(len(words)) {
		panic("hashtable: there is no room for the keys; call Reserve first")
	}
	return finds
}

const (
	// cachedBytes is the size of a table that stays in the processor's cache by itself.
	cachedBytes  = 128 << 10
	cachedChunks = 10 // of long keys, likewise
	// warmKeys is how many slots are loaded at a time. A processor that is asked for many more drops some, or has to wait.
	warmKeys = 32
)

// warm precedes the searches for warmKeys words, from the given one on. It loads the slots where those for the next warmKeys begin
// into the processor's cache, so that their cache misses overlap with each other and with these searches.
// Finds says that they are likely to find keys.
func (t *Table) warm(keys *batch.Vector, from int, finds bool) {
	size := t.slots.Stride
	if uintptr(t.slots.n)*size <= cachedBytes {
		return
	}
	words := toWarm(keys.Words, from)
	prefetch(unsafe.SliceData(words), len(words), (*byte)(t.slots.First), size, t.factor, t.shift)
	if !finds { // the search for a new key goes on to an empty slot, often in the next cache line
		prefetch(unsafe.SliceData(words), len(words), (*byte)(t.slots.At(2)), size, t.factor, t.shift)
	}
	hasManyLong := keys.LongBytes > 4*int64(len(keys.Words)) && len(t.long.chunks) > cachedChunks
	if hasManyLong && finds {
		t.warmLong(keys.Words[from:min(from+warmKeys, len(keys.Words))])
	}
}

// warmLong loads the bytes of the long keys that the searches for words are going to compare. Each is a second cache miss.
func (t *Table) warmLong(words []batch.Words) {
	var texts [warmKeys]string
	n, mask := 0, uint64(t.slots.n-1)
	for i := range words {
		w := &words[i]
		for place := t.begin(w.Hash); w.Hi == batch.LongTag; place = (place + 1) & mask {
			s := t.slots.at(int(place))
			if s.hi == 0 {
				break
			}
			if s.lo == w.Lo && s.hi > batch.LongTag {
				texts[n] = t.long.at(s.hi)
				n++
				break
			}
		}
	}
	prefetchTexts(&texts[0], n)
}

// toWarm returns the keys whose memory is loaded before those from the given one on are used.
func toWarm[K any](keys []K, from int) []K {
	if from == 0 {
		return keys[:min(2*warmKeys, len(keys))]
	}
	return keys[min(from+warmKeys, len(keys)):min(from+2*warmKeys, len(keys))]
}

// locate searches for a key and adds it if it is missing. The argument long has the bytes of a long key.
func (t *Table) locate(w *batch.Words, long string) (place uint32, fresh bool) {
	if w.Hi == batch.LongTag {
		return t.locateLong(w, long)
	}
	mask := uint64(t.slots.n - 1)
	for i := t.begin(w.Hash); ; i = (i + 1) & mask {
		s := t.slots.at(int(i))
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

func (t *Table) locateLong(w *batch.Words, key string) (place uint32, fresh bool) {
	mask := uint64(t.slots.n - 1)
	for i := t.begin(w.Hash); ; i = (i + 1) & mask {
		s := t.slots.at(int(i))
		if s.lo == w.Lo && s.hi >= batch.LongTag && t.long.at(s.hi) == key {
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
func (t *Table) added(w *batch.Words, place uint64) {
	passed := (place - t.begin(w.Hash)) & uint64(t.slots.n-1)
	if t.wide.layout != nil {
		*(*uint32)(t.slots.at(int(place)).value()) = uint32(t.used)
	}
	t.used++
	t.probes += int64(passed) + 1
	t.clustered = t.clustered || passed > maxProbes
}

// Probes returns how many slots the searches for all keys that were ever added have looked at.
func (t *Table) Probes() int64 { return t.probes }

// maxProbes is the longest search that chance explains. With three quarters of the slots in use, one key in a billion needs more.
const maxProbes = 512

// scatter moves the keys to the places that another factor gives them.
func (t *Table) scatter() {
	copies := int64(t.used) * int64(t.slots.Stride)
	t.must(copies)
	defer t.give(copies)
	used := t.Compact().slots
	keys := used.make(used.n)
	used.layout.CopyAll(keys.First, used.First, used.n)
	used.clear()
	t.moves++
	t.factor, t.clustered, t.compacted = mix(t.factor), false, false
	t.place(keys)
}

// find searches for a key. The argument long has the bytes of a long key.
func (t *Table) find(w *batch.Words, long string) (place uint32, found bool) {
	mask := uint64(t.slots.n - 1)
	for i := t.begin(w.Hash); ; i = (i + 1) & mask {
		s := t.slots.at(int(i))
		switch {
		case s.hi == 0:
			return 0, false
		case s.lo != w.Lo:
		case s.hi == w.Hi, w.Hi == batch.LongTag && s.hi > batch.LongTag && t.long.at(s.hi) == long:
			return uint32(i), true
		}
	}
}

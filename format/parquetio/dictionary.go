package parquetio

import (
	"hash/maphash"
	"math/bits"

	"fletch/format/internal/flat"
)

// maxDictBytes is the size at which a dictionary is complete. Pages with other values are then written without it.
const maxDictBytes = 2 << 20

// dictionary numbers the distinct values of a column in the order in which they come. It is a hash table with open addressing.
type dictionary struct {
	values *flat.Values
	slots  []slot // a power of two, at most half of them in use
	used   []bool // by entry: the current page has it
	seed   maphash.Seed
}

type slot struct {
	hash  uint32
	entry uint32 // its number and one; zero: none
}

const firstSlots = 1 << 10

// newDictionary returns an empty dictionary. It is nil for values of a width that is rare or not worth it.
func newDictionary(width int) *dictionary {
	if width != 0 && width != 4 && width != 8 {
		return nil
	}
	return &dictionary{values: flat.NewValues(width), seed: maphash.MakeSeed()}
}

// number returns the entries of values. It returns false if there are too many distinct ones; the dictionary has then no more of them than
// before, and takes no further values.
func (d *dictionary) number(v *flat.Values) (entries []uint32, ok bool) {
	before, n := d.values.Len(), v.Len()
	if before == 0 && d.mostlyDistinct(v) {
		return nil, false
	}
	if d.slots == nil { // in proportion to the page, as there may be thousands of columns
		d.slots = make([]slot, min(2<<bits.Len(uint(n/32)), firstSlots))
	}
	entries = make([]uint32, n)
	clear(d.used)
	switch v.Width {
	case 0:
		ok = d.strings(v, entries)
	case 4:
		ok = numberFixed(d, flat.View[uint32](v.Fixed), entries)
	default:
		ok = numberFixed(d, flat.View[uint64](v.Fixed), entries)
	}
	if ok && (before > 0 || d.values.Len() <= n/2) {
		return entries, true
	}
	d.used = d.used[:before]
	if d.values.Width == 0 {
		d.values.Offsets = d.values.Offsets[:before+1]
		d.values.Bytes = d.values.Bytes[:d.values.Offsets[before]]
	} else {
		d.values.Fixed = d.values.Fixed[:before*d.values.Width]
	}
	return nil, false
}

// mostlyDistinct reports whether more than half of the values are certainly distinct. It counts their hashes in a bitmap, which is much cheaper
// than a dictionary. It gives up early if the first values repeat.
func (d *dictionary) mostlyDistinct(v *flat.Values) bool {
	const trial, hashBits = 4096, 20
	n, distinct := v.Len(), 0
	if n <= trial {
		return false
	}
	seen := make([]uint64, 1<<hashBits/64)
	short, long := flat.View[uint32](v.Fixed), flat.View[uint64](v.Fixed)
	for i := 0; i < n && distinct <= n/2; i++ {
		if i == trial && distinct < trial*3/4 {
			return false
		}
		var hash uint64
		switch v.Width {
		case 0:
			hash = maphash.Bytes(d.seed, v.String(i))
		case 4:
			hash = uint64(short[i]) * 0x9e3779b97f4a7c15
		default:
			hash = long[i] * 0x9e3779b97f4a7c15
		}
		word, bit := &seen[hash>>(64-hashBits)/64], hash>>(64-hashBits)%64
		distinct += int(^*word >> bit & 1)
		*word |= 1 << bit
	}
	return distinct > n/2
}

func numberFixed[E uint32 | uint64](d *dictionary, in []E, entries []uint32) bool {
	shift := 64 - bits.Len(uint(len(d.slots)-1))
	known := flat.View[E](d.values.Fixed)
	for i, v := range in {
		hash := uint64(v) * 0x9e3779b97f4a7c15
		at := hash >> shift
		for ; ; at = (at + 1) & uint64(len(d.slots)-1) {
			s := d.slots[at]
			if s.entry == 0 {
				flat.Extend[E](d.values, 1)[0] = v
				known = flat.View[E](d.values.Fixed)
				entries[i] = uint32(len(known) - 1)
				if !d.add(at, uint32(hash>>32)) {
					return false
				}
				shift = 64 - bits.Len(uint(len(d.slots)-1))
				break
			}
			if known[s.entry-1] == v {
				entries[i] = s.entry - 1
				d.used[s.entry-1] = true
				break
			}
		}
	}
	return true
}

func (d *dictionary) strings(v *flat.Values, entries []uint32) bool {
	for i := range entries {
		text := v.String(i)
		hash := uint32(maphash.Bytes(d.seed, text) >> 32)
		at := d.home(hash)
		for ; ; at = (at + 1) & uint64(len(d.slots)-1) {
			s := d.slots[at]
			if s.entry == 0 {
				if len(text) > maxDictBytes {
					return false
				}
				entries[i] = uint32(d.values.Len())
				d.values.Append(text)
				if !d.add(at, hash) {
					return false
				}
				break
			}
			if s.hash == hash && string(d.values.String(int(s.entry-1))) == string(text) {
				entries[i] = s.entry - 1
				d.used[s.entry-1] = true
				break
			}
		}
	}
	return true
}

// home returns the first slot for a hash.
func (d *dictionary) home(hash uint32) uint64 {
	return uint64(hash) >> (32 - bits.Len(uint(len(d.slots)-1)))
}

// add puts the last value into a free slot. It returns false if the dictionary has become too large.
func (d *dictionary) add(at uint64, hash uint32) bool {
	n := d.values.Len()
	d.slots[at] = slot{hash, uint32(n)}
	d.used = append(d.used, true)
	if 2*n > len(d.slots) {
		old := d.slots
		d.slots = make([]slot, 2*len(old))
		for _, s := range old {
			if s.entry > 0 {
				at := d.home(s.hash)
				for d.slots[at].entry > 0 {
					at = (at + 1) & uint64(len(d.slots)-1)
				}
				d.slots[at] = s
			}
		}
	}
	return d.values.Size() <= maxDictBytes
}

// size returns the memory of the dictionary.
func (d *dictionary) size() int { return d.values.Size() + 8*len(d.slots) + len(d.used) }

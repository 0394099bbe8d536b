package parquetio

import (
	"math/rand/v2"
	"slices"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// maxDictBytes is the size at which a dictionary is complete. Pages with other values are then written without it.
const maxDictBytes = 2 << 20

// dictionary numbers the distinct values of a column in the order in which they come.
//
// It looks values up by a key of 64 bits. A number or a short string is its own key, and any other value has its hash.
// If two values have one key, the dictionary takes no more pages, as if it were full.
type dictionary struct {
	values *flat.Values
	table  keyTable
}

// newDictionary returns an empty dictionary. It is nil for values of a width that is rare or not worth it.
func newDictionary(width int) *dictionary {
	if width != 0 && (width < 4 || width > 16) {
		return nil
	}
	d := &dictionary{values: flat.NewValues(width), table: keyTable{factor: goldenRatio}}
	if width == 0 { // so that nobody can prepare strings that collide; the numbers don't depend on it
		d.table.factor = rand.Uint64() | 1
	}
	return d
}

// number returns the entries of a page's values, in borrowed memory. It returns false if there are too many distinct
// ones; the dictionary has then no more of them than before, and takes no further values.
func (d *dictionary) number(v *flat.Values) (entries []uint32, ok bool) {
	before, n := d.values.Len(), v.Len()
	most := before + n
	if before == 0 {
		if most = worthwhileEntries(v); most == 0 {
			return nil, false
		}
	}
	entries = bufpool.GetSlice[uint32](n)
	var buffer [keysAtOnce]uint64
	for from := 0; from < n; from += keysAtOnce {
		some := entries[from:min(from+keysAtOnce, n)]
		keys := keysOf(buffer[:len(some)], v, from)
		if d.table.number(some, keys); len(d.table.keys) > most || !d.adopt(v, from, keys, some) {
			d.values.Truncate(before)
			bufpool.PutSlice(entries)
			return nil, false
		}
	}
	return entries, true
}

// adopt adds those of the values from a position on that have got new entries. It returns false if the dictionary has
// become too large, or if a value differs from its entry.
func (d *dictionary) adopt(v *flat.Values, from int, keys []uint64, entries []uint32) bool {
	have := d.values.Len()
	switch added := d.table.keys[have:]; v.Width {
	case 4:
		for i, out := 0, flat.Extend[uint32](d.values, len(added)); i < len(added); i++ {
			out[i] = uint32(added[i])
		}
	case 8:
		d.values.Fixed = append(grow(d.values.Fixed, 8*len(added)), zerocopy.SliceBytes(added)...)
	default:
		for i := 0; have < len(d.table.keys); i++ {
			if int(entries[i]) != have {
				continue
			}
			if have++; !d.add(v.At(from + i)) {
				return false
			}
		}
		return !slices.ContainsFunc(keys, isHashed) || equalEntries(v, from, d.values, entries)
	}
	return d.values.Size() <= maxDictBytes
}

// add adds a value, unless the dictionary has no room for it.
func (d *dictionary) add(value []byte) bool {
	switch {
	case d.values.Size()+len(value) > maxDictBytes:
		return false
	case d.values.Width > 0:
		d.values.Fixed = append(grow(d.values.Fixed, len(value)), value...)
	default:
		d.values.Bytes, d.values.Offsets = grow(d.values.Bytes, len(value)), grow(d.values.Offsets, 1)
		d.values.Append(value)
	}
	return true
}

// valuesOf returns the distinct values that some entries stand for.
func (d *dictionary) valuesOf(entries []uint32) *flat.Values {
	used := bufpool.Get(d.values.Len())
	defer bufpool.Put(used)
	clear(used)
	for _, entry := range entries {
		used[entry] = 1
	}
	distinct, n := bufpool.GetSlice[uint32](len(used)), 0
	defer bufpool.PutSlice(distinct)
	for entry, is := range used {
		distinct[n], n = uint32(entry), n+int(is)
	}
	if n == len(used) {
		return d.values
	}
	return picked(d.values, distinct[:n])
}

// size returns the memory of the dictionary.
func (d *dictionary) size() int { return d.values.Size() + d.table.size() }

func (d *dictionary) recycle() {
	d.table.recycle()
	recycleValues(d.values)
	bufpool.Put(d.values.Bytes)
}

package parquetio

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"

	"github.com/zeebo/xxh3"

	"fletch/format/internal/flat"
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

// keysAtOnce keeps keys and their values in the processor's first cache.
const keysAtOnce = 256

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
	entries = borrowRows(n)
	var buffer [keysAtOnce]uint64
	for from := 0; from < n; from += keysAtOnce {
		some := entries[from:min(from+keysAtOnce, n)]
		keys := keysOf(buffer[:len(some)], v, from)
		if d.table.number(some, keys); len(d.table.keys) > most || !d.adopt(v, from, keys, some) {
			d.values.Truncate(before)
			recycleRows(entries)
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
		d.values.Fixed = append(grow(d.values.Fixed, 8*len(added)), flat.Bytes(added)...)
	default:
		for i, entry := range entries {
			if int(entry) == have {
				if have++; !d.add(v.At(from + i)) {
					return false
				}
			} else if keys[i]&hashedKey != 0 && !bytes.Equal(v.At(from+i), d.values.At(int(entry))) {
				return false
			}
		}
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

// hashedKey tells the keys that are hashes from those of short strings, which have their length in the highest byte.
const hashedKey = 1 << 63

// keysOf returns the keys of as many values as a buffer holds, from a position on.
func keysOf(buffer []uint64, v *flat.Values, from int) []uint64 {
	switch v.Width {
	case 0:
		text, start := v.Bytes, int(v.Offsets[from])
		for i, end := range v.Offsets[from+1:][:len(buffer)] {
			if n := uint64(int(end) - start); n >= 8 {
				buffer[i] = xxh3.Hash(text[start:end]) | hashedKey
			} else {
				buffer[i] = firstWord(text[start:])&(1<<(8*n)-1) | n<<56
			}
			start = int(end)
		}
	case 4:
		for i, number := range flat.View[uint32](v.Fixed)[from:][:len(buffer)] {
			buffer[i] = uint64(number)
		}
	case 8:
		return flat.View[uint64](v.Fixed)[from:][:len(buffer)]
	default:
		for i := range buffer {
			buffer[i] = xxh3.Hash(v.At(from+i)) | hashedKey
		}
	}
	return buffer
}

// firstWord returns up to eight bytes as a little-endian number.
func firstWord(text []byte) (word uint64) {
	if len(text) >= 8 {
		return binary.LittleEndian.Uint64(text)
	}
	for i, b := range text {
		word |= uint64(b) << (8 * i)
	}
	return word
}

// valuesOf returns the distinct values that some entries stand for.
func (d *dictionary) valuesOf(entries []uint32) *flat.Values {
	used := borrow(d.values.Len())
	defer recycle(used)
	clear(used)
	for _, entry := range entries {
		used[entry] = 1
	}
	distinct, n := borrowRows(len(used)), 0
	defer recycleRows(distinct)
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
	recycle(d.values.Bytes)
}

package parquetio

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"

	"fletch/format/internal/flat"
	"fletch/test/seed"
)

// numberedValues returns n values, which are equal where their numbers are. Strings have various lengths.
func numberedValues(width, n int, number func(i int) int) *flat.Values {
	v := flat.NewValues(width)
	for i := range n {
		if x := number(i); width == 0 {
			v.Append(append(fmt.Append(nil, x/12), make([]byte, x%12)...))
		} else {
			v.Zeros(1)
			binary.LittleEndian.PutUint32(v.At(i), uint32(x))
		}
	}
	return v
}

func TestDictionaryChoice(t *testing.T) {
	const n = 20_000
	r := seed.Rand(t)
	for name, c := range map[string]struct {
		number           func(i int) int
		numbers, strings bool // get a dictionary
	}{
		"constant":        {func(int) int { return 0 }, true, true},
		"few":             {func(int) int { return r.IntN(30) }, true, true},
		"many":            {func(int) int { return r.IntN(n / 4) }, true, true},
		"periodic":        {func(i int) int { return i % (n / 3) }, true, true},
		"too many":        {func(int) int { return r.IntN(n) }, false, false},
		"distinct":        {func(i int) int { return i }, false, false},
		"short runs":      {func(i int) int { return i / 4 }, false, true},
		"long runs":       {func(i int) int { return i / 50 }, true, true},
		"runs that recur": {func(i int) int { return i / 4 % 100 }, true, true},
		"some runs recur": {func(i int) int { return i / 8 % (n / 13) }, true, true},
	} {
		for width, want := range map[int]bool{0: c.strings, 4: c.numbers, 8: c.numbers, 16: c.numbers} {
			d, values := newDictionary(width), numberedValues(width, n, c.number)
			entries, ok := d.number(values)
			if ok != want || !ok && d.values.Len() > 0 {
				t.Errorf("%s, width %d: got %v and %d entries, want %v", name, width, ok, d.values.Len(), want)
			}
			for i, entry := range entries {
				if got := d.values.At(int(entry)); !bytes.Equal(got, values.At(i)) {
					t.Fatalf("%s, width %d: value %d is %q, want %q", name, width, i, got, values.At(i))
				}
			}
		}
	}
}

func TestDictionaryEndsAtEqualHashes(t *testing.T) {
	for _, width := range []int{0, 16} {
		d, values := newDictionary(width), numberedValues(width, 10, func(int) int { return 11 })
		d.number(values)
		d.values.At(0)[0]++ // as if another value had this hash
		if _, ok := d.number(values); ok || d.values.Len() != 1 {
			t.Errorf("width %d: got %v and %d entries", width, ok, d.values.Len())
		}
	}
}

// TestDictionarySizeIgnoresCollisions fills a table exactly, and looks its keys up again. The size decides where
// dictionaries and row groups end, so the random factor of the hash function must have no effect on it.
func TestDictionarySizeIgnoresCollisions(t *testing.T) {
	keys := make([]uint64, 16)
	for i := range keys {
		keys[i] = uint64(i)
	}
	sizeWith := func(factor uint64) int {
		table, numbers := keyTable{factor: factor}, make([]uint32, len(keys))
		table.number(numbers, keys)
		table.number(numbers, keys)
		return table.size()
	}
	if spread, crowded := sizeWith(goldenRatio), sizeWith(1); spread != crowded {
		t.Errorf("the table has %d bytes without collisions, and %d with them", spread, crowded)
	}
}

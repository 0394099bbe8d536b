package parquetio

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"fletch/format/internal/flat"
	"fletch/test/seed"
)

func TestTextBounds(t *testing.T) {
	r := seed.Rand(t)
	for range 2000 {
		all, values := make([]string, 1+r.IntN(20)), flat.NewValues(0)
		prefix := strings.Repeat("b", r.IntN(20))
		for i := range all {
			all[i] = oneOf(r, "b", "b", "b", "b", "b", "a", "c") + prefix
			for range r.IntN(12) {
				all[i] += oneOf(r, "\x00", "b", "\xff")
			}
			values.Append([]byte(all[i]))
		}
		if lo, hi := textBounds(values); string(lo) != slices.Min(all) || string(hi) != slices.Max(all) {
			t.Fatalf("%q are from %q to %q", all, lo, hi)
		}
	}
}

// TestBoundsOfLongStrings cuts strings at each byte of a character.
func TestBoundsOfLongStrings(t *testing.T) {
	for before := range 5 {
		for _, letter := range []string{"x", "é", "€", "😀"} {
			s := []byte(strings.Repeat("x", before) + strings.Repeat(letter, 100))
			lo, hi := below(s), above(s)
			if !utf8.Valid(lo) || !utf8.Valid(hi) || len(lo) <= maxBoundBytes-utf8.UTFMax || bytes.Compare(lo, s) > 0 || hi != nil && bytes.Compare(hi, s) < 0 {
				t.Errorf("%d before %s: %q to %q", before, letter, lo, hi)
			}
		}
	}
}

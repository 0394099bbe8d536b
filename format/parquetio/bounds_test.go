package parquetio

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"
)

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

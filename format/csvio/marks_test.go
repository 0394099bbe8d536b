package csvio

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Both forms of storeMarks find what a loop over the bytes does.
func TestStoreMarks(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for trial := range 3000 {
		delimiter, isQuoted := ",;\t"[trial%3], trial%2 == 0
		alphabet := []byte{delimiter, '\n', '"', 'a', 0, delimiter | 0x80, '\n' | 0x80, '"' | 0x80}[:1+r.IntN(8)]
		text := make([]byte, r.IntN(100)+padding)
		for i := range text {
			text[i] = alphabet[r.IntN(len(alphabet))]
		}
		lines, within := text[:len(text)-padding], false
		var want []uint16
		for i, c := range lines {
			within = within != (isQuoted && c == '"')
			if !within && (c == delimiter || c == '\n') {
				want = append(want, uint16(i))
			}
		}
		for i, store := range []func([]uint16, []byte, byte, bool, *[256]wordMarks) int{storeMarks, storeMarksInGo} {
			got := make([]uint16, len(text)+8)
			got = slices.DeleteFunc(got[:store(got, lines, delimiter, isQuoted, &marksIn)], func(at uint16) bool { return int(at) >= len(lines) })
			if !slices.Equal(got, want) {
				t.Fatalf("form %d, %q with quotes %v: got %v, want %v", i, lines, isQuoted, got, want)
			}
		}
	}
}

package mergesort

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestSorterRuns sorts a few sorted or reversed runs. Equal keys must keep their order, so a reversed run with ties
// cannot just be turned around.
func TestSorterRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := drawKeys(t)
		runs := rapid.IntRange(1, fewDescents+2).Draw(t, "runs")
		reversed, distinct := rapid.Bool().Draw(t, "reversed"), rapid.Bool().Draw(t, "distinct")
		var input [][]byte
		for run := range slices.Chunk(keys, len(keys)/runs+1) {
			if slices.SortFunc(run, bytes.Compare); distinct {
				run = slices.CompactFunc(run, bytes.Equal)
			}
			if reversed {
				slices.Reverse(run)
			}
			input = append(input, run...)
		}
		checkSorter(t, input)
	})
}

// TestRunsTakeLinearTime counts the tails that are read. The keys are equal up to their tails, each of which is read
// twice by a pass over neighbours.
func TestRunsTakeLinearTime(t *testing.T) {
	const n = 5000
	for _, test := range []struct {
		name   string
		rank   func(i int) int
		passes int
	}{
		{"sorted", func(i int) int { return i / 2 }, 1},
		{"reversed", func(i int) int { return n - i }, 1},
		{"three runs", func(i int) int { return 3 * i % n }, 5},
	} {
		keys := make([][]byte, n)
		for i := range keys {
			keys[i] = fmt.Appendf(nil, "%016d", test.rank(i))
		}
		rows, s := rowsOf(keys)
		want, tail, reads := sorted(keys, rows), s.Tail, 0
		s.Tail = func(at uint64) []byte { reads++; return tail(at) }
		if s.Sort(rows); !slices.Equal(rows, want) {
			t.Errorf("%s: the rows are not in the order of their keys", test.name)
		}
		if most := 2 * n * test.passes; reads > most {
			t.Errorf("%s: %d tails are read, want at most %d", test.name, reads, most)
		}
	}
}

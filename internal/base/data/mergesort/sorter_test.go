package mergesort

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func rowsOf(keys [][]byte) ([]Row, *Sorter) {
	rows := make([]Row, len(keys))
	for i, k := range keys {
		rows[i] = Row{Prefix(k), uint64(i)}
	}
	return rows, &Sorter{Pause: func() {}, Tail: func(at uint64) []byte { return keys[at][min(PrefixBytes, len(keys[at])):] }}
}

// drawKeys draws keys that have long beginnings in common.
func drawKeys(t *rapid.T) [][]byte {
	shared := rapid.SampledFrom([]int{0, 5, 8, 3, 13, 16, 24}).Draw(t, "bytes that all share")
	letters := rapid.SampledFrom([]int{1, 2, 255}).Draw(t, "letters")
	longest := rapid.IntRange(0, 20).Draw(t, "longest")
	keys := make([][]byte, rapid.IntRange(0, 3000).Draw(t, "n"))
	r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	for i := range keys {
		key := bytes.Repeat([]byte("engineer"), 3)[:shared]
		for range r.IntN(longest + 1) {
			key = append(key, byte(1+r.IntN(letters))) // no key is another one followed by zeroes
		}
		keys[i] = key
	}
	return keys
}

// TestSorter compares with the sort of the standard library.
func TestSorter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkSorter(t, drawKeys(t)) })
}

// TestSorterWords sorts keys of eight bytes.
func TestSorterWords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		bits := rapid.IntRange(1, 64).Draw(t, "bits")
		shift := rapid.IntRange(0, 64-bits).Draw(t, "shift")
		keys := make([][]byte, rapid.IntRange(0, 3000).Draw(t, "n"))
		for i := range keys {
			keys[i] = binary.BigEndian.AppendUint64(nil, r.Uint64()>>(64-bits)<<shift)
		}
		checkSorter(t, keys)
	})
}

func checkSorter(t *rapid.T, keys [][]byte) {
	rows, s := rowsOf(keys)
	want := sorted(keys, rows)
	s.Sort(rows)
	if !slices.Equal(rows, want) {
		t.Fatalf("%d rows are not in the order of their keys", len(keys))
	}
}

// sorted returns rows in their order by means of the standard library.
func sorted(keys [][]byte, rows []Row) []Row {
	return slices.SortedFunc(slices.Values(rows), func(a, b Row) int {
		return cmp.Or(bytes.Compare(keys[a.At], keys[b.At]), cmp.Compare(a.At, b.At))
	})
}

func BenchmarkSorter(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{10_000, 320_000, 2_000_000} {
		keys := make([][]byte, n)
		for i := range keys {
			for range 12 {
				keys[i] = append(keys[i], byte(' '+random.IntN(95)))
			}
		}
		rows, s := rowsOf(keys)
		shuffled := slices.Clone(rows)
		for name, sort := range map[string]func(){
			"radix": func() { s.Sort(rows) },
			"compare": func() {
				slices.SortFunc(rows, func(a, b Row) int {
					return cmp.Or(cmp.Compare(a.Prefix, b.Prefix), bytes.Compare(keys[a.At], keys[b.At]))
				})
			},
		} {
			b.Run(fmt.Sprintf("%s/%d", name, n), func(b *testing.B) {
				for b.Loop() {
					copy(rows, shuffled)
					sort()
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/row")
			})
		}
	}
}

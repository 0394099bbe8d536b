package hashtable

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
	_ "fletch/test/seed" // seeds rapid
)

// TestSort sorts keys that have long beginnings in common, of about the lengths at which the sort changes its method.
func TestSort(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		shared := rapid.SampledFrom([]int{0, 7, 8, 13, 14, 15, 16, 24, 100, 505, 600}).Draw(rt, "shared")
		tail := rapid.IntRange(1, 40).Draw(rt, "tail")
		letters := rapid.SampledFrom([]string{"\x00\x01\x0f\x10\x11a", "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01"}).Draw(rt, "letters")
		set := map[string]bool{}
		for range rapid.IntRange(0, 3000).Draw(rt, "n") {
			key := make([]byte, shared+r.IntN(tail+1))
			for i := range key {
				key[i] = 'a'
				if i >= shared {
					key[i] = letters[r.IntN(len(letters))]
				}
			}
			if r.IntN(20) == 0 {
				key = key[:r.IntN(len(key)+1)]
			}
			set[string(key)] = true
		}
		for _, byHash := range []bool{false, true} {
			c := newCounter(t, combining())
			c.add(slices.Collect(maps.Keys(set)))
			got, _ := c.sorted(byHash)
			want := slices.Sorted(maps.Keys(set))
			if byHash {
				order := func(k string) string { return fmt.Sprintf("%016x", Combining.Rank(batch.HashBytes([]byte(k)))) + k }
				slices.SortFunc(want, func(a, b string) int { return strings.Compare(order(a), order(b)) })
			}
			if !slices.Equal(got, want) {
				rt.Fatalf("by hash %v: %.300q, want %.300q", byHash, got, want)
			}
		}
	})
}

// TestSortByHashIgnoresArrival compares the orders of the same keys after they were added in different ways.
func TestSortByHashIgnoresArrival(t *testing.T) {
	keys := make([]string, 3000)
	for i := range keys {
		keys[i] = strings.Repeat("x", i%20) + fmt.Sprint(i)
	}
	a, b := newCounter(t, combining()), newCounter(t, combining())
	a.add(keys)
	slices.Reverse(keys)
	b.add(keys)
	b.add(keys[:100])
	first, _ := a.sorted(true)
	second, _ := b.sorted(true)
	if !slices.Equal(first, second) {
		t.Error("the order by hash depends on how keys were added")
	}
}

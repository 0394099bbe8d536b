package keyset

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
)

func TestHasAllKeysAndFewOthers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, key := range map[string]func(i int64) int64{
		"consecutive": func(i int64) int64 { return i },
		"negative":    func(i int64) int64 { return -i },
		"strided":     func(i int64) int64 { return i << 22 },
		"random":      func(int64) int64 { return random.Int64() },
	} {
		s, others := New(16), 0
		var keys [4000]int64
		for i := range keys {
			if keys[i] = key(int64(i)); i%2 == 0 {
				s.Add(keys[i])
			}
		}
		for i, k := range keys {
			if i%2 == 1 {
				others += int(s.Has(k))
			} else if s.Has(k) != 1 || k < s.Min || k > s.Max {
				t.Fatalf("%s: %d is missing", name, k)
			}
		}
		if others > 150 { // 2000 keys in 65,536 bits make about 60
			t.Errorf("%s: %d of 2000 other keys are reported", name, others)
		}
	}
}

// TestAddConcurrently lets goroutines add neighbouring integers, which share their words.
func TestAddConcurrently(t *testing.T) {
	const writers, n = 4, 1 << 18
	got, want := New(20), New(20)
	var all sync.WaitGroup
	for w := range int64(writers) {
		var keys []int64
		for key := w - 1000; key < n; key += writers {
			keys = append(keys, key)
			want.Add(key)
		}
		all.Go(func() {
			for some := range slices.Chunk(keys, 256) {
				got.Add(some...)
			}
		})
	}
	if all.Wait(); got.Min != want.Min || got.Max != want.Max || !slices.Equal(got.words, want.words) {
		t.Errorf("the set from %d to %d differs from the one that one goroutine makes", got.Min, got.Max)
	}
}

func TestSelect(t *testing.T) {
	for _, added := range [][]int64{nil, {3, 60}, {-5, 7}, {130, 131, 190}, {1, 200}, {math.MinInt64, 9, math.MaxInt64}} {
		s := New(6)
		s.Add(added...)
		var keys []int64
		var rows, want []uint32
		for key := int64(-300); key < 300; key++ {
			if key >= s.Min && key <= s.Max && s.Has(key) == 1 {
				want = append(want, uint32(len(rows)))
			}
			keys, rows = append(keys, key), append(rows, uint32(len(rows)))
		}
		if got := Select(s, keys, rows); !slices.Equal(got, want) {
			t.Errorf("the set of %v selects %v, not %v", added, got, want)
		}
	}
}

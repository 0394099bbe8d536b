package hashtable

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/coro"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/data/layout"
)

// vectorKeys is how many keys the tests look for at a time.
const vectorKeys = 256

var countType = reflect.TypeFor[int64]()

func countAt(accs layout.Values, i int) *int64 { return (*int64)(accs.At(i)) }

// counter counts keys with a table, a vector at a time.
type counter struct {
	table  *Table
	keyer  *batch.Keyer[string]
	vector batch.Vector
	at     []uint32
	fresh  []bool
}

func newCounter(t testing.TB, table *Table) *counter {
	keyer, err := batch.KeyerOf[string]()
	if err != nil {
		t.Fatal(err)
	}
	return &counter{table: table, keyer: keyer, at: make([]uint32, vectorKeys), fresh: make([]bool, vectorKeys)}
}

// combining returns an empty table that can grow without a limit.
func combining() *Table { return New(countType, nil, MinSlots, Combining) }

// newShare returns a share that has all of a pool.
func newShare(t *testing.T, bytes int64) *budget.Share {
	share, err := budget.NewPool(bytes, 1, 1).Join(new(coro.Coroutine)) // the pool is free, so it does not wait
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(share.Close)
	return share
}

func (c *counter) add(keys []string) {
	for some := range slices.Chunk(keys, vectorKeys) {
		c.keyer.Rows().Normalise(&c.vector, unsafe.Pointer(&some[0]), unsafe.Sizeof(some[0]), len(some))
		c.table.Reserve(&c.vector)
		c.table.Locate(&c.vector, c.at, c.fresh)
		for i := range some {
			*countAt(c.table.Accs(), int(c.at[i]))++
		}
	}
}

// counts returns the keys in the order of their places, and their counts.
func (c *counter) counts() (keys []string, counts map[string]int64) {
	counts = map[string]int64{}
	for place := range uint32(c.table.Slots()) {
		if c.table.slots.at(int(place)).hi != 0 {
			key := strings.Clone(c.table.Key(place))
			keys = append(keys, key)
			counts[key] = *countAt(c.table.Accs(), int(place))
		}
	}
	return keys, counts
}

// sorted returns the keys in the order of Sort, and their counts.
func (c *counter) sorted(byHash bool) (keys []string, counts map[string]int64) {
	counts = map[string]int64{}
	entries := c.table.Sort(byHash, func() {})
	for i := range entries.Len() {
		key := strings.Clone(entries.Key(i))
		keys = append(keys, key)
		counts[key] = *countAt(entries.Accs(), i)
	}
	return keys, counts
}

func TestTableCountsLikeAMap(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		distinct := rapid.IntRange(1, 5000).Draw(rt, "distinct")
		length := rapid.SampledFrom([]int{1, 15, 16, 40}).Draw(rt, "length")
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		c, want := newCounter(t, combining()), map[string]int64{}
		var keys []string
		for range 2 * distinct {
			key := fmt.Sprintf("%0*d", length, rng.IntN(distinct))
			if rng.IntN(10) == 0 {
				key = key[:rng.IntN(len(key)+1)] // prefixes, including the empty key
			}
			keys = append(keys, key)
			want[key]++
		}
		c.add(keys)
		if _, got := c.counts(); !maps.Equal(got, want) || c.table.Len() != len(want) {
			rt.Fatalf("counts differ: %d keys, Len is %d, want %d", len(got), c.table.Len(), len(want))
		}
		sorted, got := c.sorted(false)
		if !maps.Equal(got, want) {
			rt.Fatalf("sorted counts differ: %d keys, want %d", len(got), len(want))
		}
		if !slices.IsSorted(sorted) || len(sorted) != len(want) {
			rt.Fatalf("%d keys, want %d in increasing order", len(sorted), len(want))
		}
	})
}

// TestFind looks for keys of which the table has half.
func TestFind(t *testing.T) {
	c := newCounter(t, combining())
	var keys []string
	for i := range 10_000 {
		keys = append(keys, strings.Repeat("x", i%37)+fmt.Sprint(i))
	}
	c.add(keys[:5000])
	for from := 0; from < len(keys); from += vectorKeys {
		some := keys[from:min(from+vectorKeys, len(keys))]
		c.keyer.Rows().Normalise(&c.vector, unsafe.Pointer(&some[0]), unsafe.Sizeof(some[0]), len(some))
		found := c.fresh
		c.table.Find(&c.vector, c.at, found)
		for i, key := range some {
			if found[i] != (from+i < 5000) || found[i] && c.table.Key(c.at[i]) != key {
				t.Fatalf("key %q: found is %v", key, found[i])
			}
		}
	}
	if c.table.Len() != 5000 {
		t.Errorf("the table has %d keys, want 5000", c.table.Len())
	}
}

// TestReserve fills a table until the share refuses to double it. The caller then overdraws the share, and the table must accept the
// refused keys.
func TestReserve(t *testing.T) {
	share := newShare(t, 60<<10) // for the smallest table, but not for one of twice the size as well
	c := newCounter(t, New(countType, share, MinSlots, Combining))
	var keys []string
	for i := range 4 * vectorKeys {
		keys = append(keys, fmt.Sprint(i))
	}
	c.add(keys[:3*vectorKeys])
	refused := keys[3*vectorKeys:]
	c.keyer.Rows().Normalise(&c.vector, unsafe.Pointer(&refused[0]), unsafe.Sizeof(refused[0]), len(refused))
	if before := share.Used(); c.table.Reserve(&c.vector) || share.Used() != before {
		t.Fatalf("a full table has room, or took memory: %d bytes, before that %d", share.Used(), before)
	}
	share.Must(c.table.Missing(&c.vector))
	c.table.Grow(&c.vector)
	c.add(refused)
	if c.table.Len() != len(keys) || c.table.Slots() != 2*MinSlots || share.Used() != c.table.Bytes() || c.table.Bytes() != c.table.slotBytes(2*MinSlots) {
		t.Errorf("%d keys in %d slots, want %d in %d; the table has taken %d bytes of %d", c.table.Len(), c.table.Slots(), len(keys), 2*MinSlots, c.table.Bytes(), share.Used())
	}
	c.table.Release()
	if share.Used() != 0 {
		t.Errorf("%d bytes are taken after Release", share.Used())
	}
}

func TestClear(t *testing.T) {
	c := newCounter(t, combining())
	c.add([]string{"a", "a key longer than fifteen bytes"})
	c.table.Clear()
	c.add([]string{"a"})
	if _, got := c.counts(); !maps.Equal(got, map[string]int64{"a": 1}) {
		t.Errorf("got %v after Clear, want a once", got)
	}
}

// zipfWords draws n words of a Zipf distribution over distinct ones.
func zipfWords(n, distinct int) []string {
	rng := rand.New(rand.NewPCG(1, 2))
	z := rand.NewZipf(rng, 1.1, 1, uint64(distinct-1))
	words := make([]string, n)
	for i := range words {
		words[i] = fmt.Sprintf("w%x", z.Uint64()*2654435761%(1<<32))
	}
	return words
}

func BenchmarkTable(b *testing.B) {
	for _, distinct := range []int{1_000, 100_000, 1_000_000} {
		b.Run(fmt.Sprintf("distinct=%d", distinct), func(b *testing.B) {
			words := zipfWords(1<<21, distinct)
			c := newCounter(b, combining())
			c.add(words)
			b.ResetTimer()
			for b.Loop() {
				c.add(words)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(words)), "ns/row")
		})
	}
}

// longestSearch returns the most slots that the search for any key of the table looks at.
func longestSearch(t *Table) (probes int) {
	mask := uint64(t.slots.n - 1)
	for i := range t.slots.n {
		if s := t.slots.at(i); s.hi != 0 {
			probes = max(probes, int((uint64(i)-t.begin(s.hash()))&mask)+1)
		}
	}
	return probes
}

// TestKeysInTheOrderOfATable adds keys to small tables in the order in which a table of another use has them. Searches must stay
// short.
func TestKeysInTheOrderOfATable(t *testing.T) {
	uses := []Use{Combining}
	for node := range 15 {
		uses = append(uses, Of(node))
	}
	words := zipfWords(100_000, 25_000)
	for i, use := range uses {
		c := newCounter(t, New(countType, nil, MinSlots, use))
		c.add(words)
		keys, _ := c.sorted(true)
		for k, other := range uses {
			if k == i {
				continue
			}
			next, longest := newCounter(t, New(countType, nil, MinSlots, other)), 0
			for some := range slices.Chunk(keys, vectorKeys) { // after each vector, as growing repairs a table
				next.add(some)
				longest = max(longest, longestSearch(next.table))
			}
			if longest > 200 {
				t.Errorf("from use %d to use %d: a search takes %d probes", i, k, longest)
			}
		}
	}
}

// TestLongKeysOfOneHash has different long keys with the same hash. Anyone who knows the hash function can make such keys.
func TestLongKeysOfOneHash(t *testing.T) {
	const hash = 1 << 40
	keys := []string{"the 1st long key of this hash", "the 2nd long key of this hash", "the 3rd long key of this hash"}
	c := newCounter(t, combining())
	same := batch.Words{Lo: hash, Hi: batch.LongTag, Hash: hash}
	v := batch.Vector{Words: []batch.Words{same, same, same}, Long: keys}
	for range 2 { // the second time they are in the table
		c.table.Locate(&v, c.at, c.fresh)
		for i := range keys {
			*countAt(c.table.Accs(), int(c.at[i]))++
		}
	}
	c.table.Count(&v)
	c.table.Find(&v, c.at, c.fresh)
	for i, key := range keys {
		if !c.fresh[i] || c.table.Key(c.at[i]) != key {
			t.Errorf("%q is not found", key)
		}
	}
	_, got := c.sorted(false)
	if want := map[string]int64{keys[0]: 3, keys[1]: 3, keys[2]: 3}; !maps.Equal(got, want) {
		t.Errorf("got %v, want each key three times", got)
	}
}

// TestKeysInTheirOwnOrder adds keys in the order in which a table of the same use has them. The table must notice the cluster, and
// still sort its keys by their ranks.
func TestKeysInTheirOwnOrder(t *testing.T) {
	first := newCounter(t, combining())
	for i := range 20_000 {
		first.add([]string{strings.Repeat("x", i%2*20) + fmt.Sprint(i)})
	}
	keys, _ := first.sorted(true)
	share := newShare(t, 1<<30)
	c := newCounter(t, New(countType, share, MinSlots, Combining))
	c.add(keys)
	c.add(keys)
	if probes := c.table.Probes(); probes > 30*int64(len(keys)) || share.Used() != c.table.Bytes() {
		t.Errorf("%d probes for %d keys; the table has taken %d bytes of %d", probes, len(keys), c.table.Bytes(), share.Used())
	}
	got, counts := c.sorted(true)
	if !slices.Equal(got, keys) || slices.ContainsFunc(keys, func(key string) bool { return counts[key] != 2 }) {
		t.Errorf("%d keys, want %d; or their order or their counts differ", len(got), len(keys))
	}
}

// TestClearShrinksASparseTable has slots that leave the share no room for keys. Spilling would not help if the table kept them all.
func TestClearShrinksASparseTable(t *testing.T) {
	share := newShare(t, 1<<30)
	c := newCounter(t, New(countType, share, 64*MinSlots, Combining))
	c.add([]string{"a key longer than fifteen bytes"})
	c.table.Clear()
	if c.table.Slots() != 32*MinSlots || share.Used() != c.table.slotBytes(32*MinSlots) {
		t.Errorf("%d slots are left of %d, and %d bytes are taken", c.table.Slots(), 64*MinSlots, share.Used())
	}
}

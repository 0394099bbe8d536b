package exec

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/batch"
)

type category struct {
	Number int64
	Name   string
	Flag   bool
}

// newDictionary gives a task another dictionary for a column, with its names in another order, and returns views of them.
func newDictionary(t *Task, r *rand.Rand, column, names int) (views []string) {
	b := array.NewStringBuilder(memory.NewGoAllocator())
	for _, n := range r.Perm(names) {
		b.Append(fmt.Sprint("name ", n))
	}
	all := b.NewStringArray()
	t.dictionaries[column] = all.Data()
	for i := range names {
		views = append(views, all.Value(i), all.Value(i)[:6])
	}
	return append(views, "")
}

// TestKeyCodesChangeNoCount counts keys whose dictionaries change, whose integers drift, and whose table is emptied now and then.
func TestKeyCodesChangeNoCount(t *testing.T) {
	hits := 0
	checkFraction(t, 5, func() bool { return hits > 0 }, func(rt *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		origin := rapid.SampledFrom([]int64{0, math.MinInt64, math.MaxInt64}).Draw(rt, "origin")
		names, drift := rapid.SampledFrom([]int{3, 20, 1500}).Draw(rt, "names"), rapid.Int64Range(-3, 3).Draw(rt, "drift")
		want, got := map[category]int64{}, map[category]int64{}
		port := &collecting[batch.KV[string, int64]]{codec: normalisedCodec[category, int64]()}
		err := attemptOf(t, &MemorySpill{}, 1<<40, new(int), func(task *Task) error {
			task.dictionaries = map[int]arrow.ArrayData{}
			s := Combine(task, port, 7, KeyedFor[category, string, int64](CountFold))
			for round := range int64(12) {
				views := newDictionary(task, r, 0, names)
				switch r.IntN(6) {
				case 0:
					views = append(views, newDictionary(task, r, 1, names)...)
				case 1:
					views = append(views, "of no dictionary")
				case 2:
					task.emptyLargest(nil)
				}
				for range 3000 {
					key := category{origin + round*drift + r.Int64N(3), views[r.IntN(len(views))], r.IntN(2) == 0}
					want[key]++
					Send(s, batch.KV[category, string]{Key: key})
				}
				if len(task.combiners[0].keys.Words) == 1 { // only the sample of the last vector was normalised
					hits++
				}
			}
			return s.Finish()
		})
		keyer := keyerOf[category]()
		for _, kv := range port.rows {
			got[keyer.Decode(kv.Key)] += kv.Value
		}
		if err != nil || !maps.Equal(got, want) {
			rt.Fatalf("%d keys, want %d, or their counts differ; %v", len(got), len(want), err)
		}
	})
	if hits == 0 {
		t.Error("no vector was found by its codes")
	}
}

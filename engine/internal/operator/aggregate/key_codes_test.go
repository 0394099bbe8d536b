package aggregate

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
	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
)

type category struct {
	Number int64
	Name   string
	Flag   bool
}

// newDictionary gives a task another dictionary for a column, with its names in another order, and returns views of them.
func newDictionary(t *exec.Task, r *rand.Rand, column, names int) (views []string) {
	b := array.NewStringBuilder(memory.NewGoAllocator())
	for _, n := range r.Perm(names) {
		b.Append(fmt.Sprint("name ", n))
	}
	all := b.NewStringArray()
	none := array.NewStringBuilder(memory.NewGoAllocator()).NewArray()
	fields, columns := []arrow.Field{{Name: "A", Type: none.DataType()}, {Name: "B", Type: none.DataType()}}, []arrow.Array{none, none}
	fields[column].Type = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: all.DataType()}
	columns[column] = array.NewDictionaryArray(fields[column].Type, array.NewInt32Builder(memory.NewGoAllocator()).NewArray(), all)
	empty := array.NewRecord(arrow.NewSchema(fields, nil), columns, 0)
	t.AbortOn(exec.Pull(t, optest.Replay([]arrow.Record{empty}), optest.TypeFor[struct{ A, B string }](), exec.Stream{}))
	for i := range names {
		views = append(views, all.Value(i), all.Value(i)[:6])
	}
	return append(views, "")
}

// TestKeyCodesChangeNoCount counts keys whose dictionaries change, whose integers drift, and whose table is emptied now and then.
func TestKeyCodesChangeNoCount(t *testing.T) {
	hits := 0
	optest.CheckFraction(t, 5, func() bool { return hits > 0 }, func(rt *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		origin := rapid.SampledFrom([]int64{0, math.MinInt64, math.MaxInt64}).Draw(rt, "origin")
		names, drift := rapid.SampledFrom([]int{3, 20, 1500}).Draw(rt, "names"), rapid.Int64Range(-3, 3).Draw(rt, "drift")
		want, got := map[category]int64{}, map[category]int64{}
		port := &optest.Collecting[batch.KV[string, int64]]{Codec: optest.NormalisedCodec[category, int64]()}
		err := optest.AttemptOf(t, &optest.MemorySpill{}, 1<<40, new(int), func(task *exec.Task) error {
			c := newCombiner(task, port, 7, KeyedFor[category, string, int64](CountFold))
			s := c.stream()
			for phase := range int64(12) {
				views := newDictionary(task, r, 0, names)
				switch r.IntN(6) {
				case 0:
					views = append(views, newDictionary(task, r, 1, names)...)
				case 1:
					views = append(views, "of no dictionary")
				case 2:
					task.EmptyLargest(nil)
				}
				for range 3000 {
					key := category{origin + phase*drift + r.Int64N(3), views[r.IntN(len(views))], r.IntN(2) == 0}
					want[key]++
					optest.Send(s, batch.KV[category, string]{Key: key})
				}
				if len(c.keys.Words) == 1 { // only the sample of the last vector was normalised
					hits++
				}
			}
			return s.Finish()
		})
		keyer := optest.KeyerOf[category]()
		for _, kv := range port.Rows {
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

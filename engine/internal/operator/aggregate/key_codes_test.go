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

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/test/seed"
)

type category struct {
	Number int64
	Name   string
	Flag   bool
}

// newDictionary gives a task another dictionary for a column, with its names in another order, and returns views of them.
func newDictionary(t *exec.Task, r *rand.Rand, column, names int, suffix string) (views []string) {
	b := array.NewStringBuilder(memory.NewGoAllocator())
	for _, n := range r.Perm(names) {
		b.Append(fmt.Sprint("name ", n, suffix))
	}
	all := b.NewStringArray()
	indices := array.NewInt32Builder(memory.NewGoAllocator())
	indices.AppendEmptyValues(names) // a dictionary with few rows is not used
	fields, columns := []arrow.Field{{Name: "A", Type: all.DataType()}, {Name: "B", Type: all.DataType()}}, []arrow.Array{all, all}
	fields[column].Type = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: all.DataType()}
	columns[column] = array.NewDictionaryArray(fields[column].Type, indices.NewArray(), all)
	rec := array.NewRecord(arrow.NewSchema(fields, nil), columns, int64(names))
	t.AbortOn(exec.Pull(t, optest.Replay([]arrow.Record{rec}), optest.TypeFor[struct{ A, B string }](), exec.Stream{Consume: func(exec.Vector) bool { return true }}))
	for i := range names {
		views = append(views, all.Value(i), all.Value(i)[:6+len(suffix)/2])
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
				views := newDictionary(task, r, 0, names, "")
				switch r.IntN(6) {
				case 0:
					views = append(views, newDictionary(task, r, 1, names, "")...)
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

// TestEntryPlacesChangeNoCount counts long strings of large dictionaries, and their beginnings, while the table grows and is emptied.
func TestEntryPlacesChangeNoCount(t *testing.T) {
	r, hashed, want, got := seed.Rand(t), 0, map[string]int64{}, map[string]int64{}
	port := &optest.Collecting[batch.KV[string, int64]]{Codec: optest.NormalisedCodec[string, int64]()}
	err := optest.AttemptOf(t, &optest.MemorySpill{}, 1<<40, new(int), func(task *exec.Task) error {
		c := newCombiner(task, port, 7, KeyedFor[string, string, int64](CountFold))
		s := c.stream()
		for phase := range 3 {
			views := append(newDictionary(task, r, 0, 600<<phase, " with more bytes than a slot has"), "a long string of no dictionary")
			for i := range 40_000 {
				key := views[r.IntN(min(len(views), 1+i/4))]
				want[key]++
				if optest.Send(s, batch.KV[string, string]{Key: key}); i == 20_000 {
					task.EmptyLargest(nil)
				}
			}
			hashed += len(c.keys.Words)
		}
		return s.Finish()
	})
	for _, kv := range port.Rows {
		got[kv.Key] += kv.Value
	}
	if err != nil || !maps.Equal(got, want) || hashed > exec.VectorRows*3/2 {
		t.Errorf("%d keys, want %d, or their counts differ; %d keys of the last vectors were hashed; %v", len(got), len(want), hashed, err)
	}
}

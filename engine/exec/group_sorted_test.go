package exec

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/batch"
)

// groupSortedAll is groupAll with values in the order of their lengths. It stops after the given number of groups.
func groupSortedAll[K any](t *Task, records []batch.KV[K, string], step, stop int) (out []batch.KV[K, []string], err error) {
	type group = batch.KV[K, []string]
	codec, groups := codecOf[batch.KV[K, string]](nil), 0
	g := Group{In: []*Side{sideOf(codec)}, Out: TypeFor[group](), Call: func(f *Feed) func(unsafe.Pointer, Values, Values) {
		yield := Yielding[group](f)
		return func(key unsafe.Pointer, values, _ Values) {
			yield(group{Key: *(*K)(key), Value: take(wanted(groups), Seq[string](values))})
			groups++
		}
	}}
	keep := Consuming(func(g group) bool { out = append(out, g); return len(out) < stop })
	byLength := sortKey(func(dst []byte, kv *batch.KV[K, string]) []byte { return append(dst, byte(len(kv.Value))) })
	err = g.RunSorted(t, keep, &recordsSource[batch.KV[K, string]]{arriving(t), codec, records, step}, byLength)
	return out, err
}

// TestGroupSorted compares with a stable sort of each group. Some keys begin with others.
func TestGroupSorted(t *testing.T) {
	zeros := keysOf[string]{"zeros", func(n int) string { return textKey(n/4) + "\x00\x01\x00"[:n%4] }}
	t.Run(numbers.name, func(t *testing.T) { groupsSorted(t, numbers) })
	t.Run(zeros.name, func(t *testing.T) { groupsSorted(t, zeros) })
}

func groupsSorted[K comparable](t *testing.T, keys keysOf[K]) {
	spilled := 0
	checkFraction(t, 8, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		d, stop := draw(rt, 600<<10), rapid.SampledFrom([]int{1 << 40, 1 << 40, 17}).Draw(rt, "stop")
		records := pairsOf(d.rng, keys, d.records, d.distinct)
		want := grouped(keyerOf[K](), records)
		for i := range want {
			slices.SortStableFunc(want[i].Value, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
			want[i].Value = want[i].Value[:min(wanted(i), len(want[i].Value))]
		}
		err := attemptOf(t, &MemorySpill{}, d.share, &spilled, func(task *Task) error {
			got, err := groupSortedAll(task, records, d.step, stop)
			if err == nil && !slices.EqualFunc(got, want[:min(stop, len(want))], equalGroups) {
				rt.Errorf("%d groups, want %d; or the values or the order differ", len(got), len(want))
			}
			return err
		})
		if err != nil {
			rt.Fatal(err)
		}
	})
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

// TestGroupSortedFails makes calls of the spill fail, one at a time. No failure may be taken for the end of a group.
func TestGroupSortedFails(t *testing.T) {
	records := pairsOf(rand.New(rand.NewPCG(1, 2)), texts, 15_000, 5)
	for at, spill := range failingSpills(t) {
		err := attemptOf(t, spill, 600<<10, new(int), func(task *Task) error {
			_, err := groupSortedAll(task, records, 500, 1<<40)
			return err
		})
		if failed := spill.Calls >= at; failed && !errors.Is(err, ErrInjected) || !failed && (err != nil || spill.Runs == 0) {
			t.Errorf("call %d of %d fails: error %v", at, spill.Calls, err)
		}
	}
}

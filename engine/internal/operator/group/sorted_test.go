package group

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// groupSortedAll is groupAll with values in the order of their lengths. It stops after the given number of groups.
func groupSortedAll[K any](t *exec.Task, records []batch.KV[K, string], batchRows, stop int) (out []batch.KV[K, []string], err error) {
	type group = batch.KV[K, []string]
	codec, groups := optest.CodecOf[batch.KV[K, string]](), 0
	g := Operator{In: []*keyed.Side{optest.SideOf(codec)}, Out: optest.TypeFor[group](), Call: func(f *exec.Feed) func(unsafe.Pointer, Values, Values) {
		yield := exec.Yielding[group](f)
		return func(key unsafe.Pointer, values, _ Values) {
			yield(group{Key: *(*K)(key), Value: take(wanted(groups), Seq[string](values))})
			groups++
		}
	}}
	keep := optest.Consuming(func(g group) bool { out = append(out, g); return len(out) < stop })
	byLength := optest.SortKey(func(dst []byte, kv *batch.KV[K, string]) []byte { return append(dst, byte(len(kv.Value))) })
	err = g.RunSorted(t, keep, optest.NewSource(optest.Arriving(t), codec, records, batchRows), held.Order{Key: byLength})
	return out, err
}

// TestGroupSorted compares with a stable sort of each group. Some keys begin with others.
func TestGroupSorted(t *testing.T) {
	zeros := optest.Keys[string]{Name: "zeros", Make: func(n int) string { return optest.TextKey(n/4) + "\x00\x01\x00"[:n%4] }}
	t.Run(optest.Numbers.Name, func(t *testing.T) { groupsSorted(t, optest.Numbers) })
	t.Run(zeros.Name, func(t *testing.T) { groupsSorted(t, zeros) })
}

func groupsSorted[K comparable](t *testing.T, keys optest.Keys[K]) {
	spilled := 0
	optest.CheckFraction(t, 8, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		d, stop := optest.Draw(rt, 600<<10), rapid.SampledFrom([]int{1 << 40, 1 << 40, 17}).Draw(rt, "stop")
		records := optest.PairsOf(d.Rand, keys, d.Records, d.Distinct)
		want := optest.Grouped(optest.KeyerOf[K](), records)
		for i := range want {
			slices.SortStableFunc(want[i].Value, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
			want[i].Value = want[i].Value[:min(wanted(i), len(want[i].Value))]
		}
		err := optest.AttemptOf(t, &optest.MemorySpill{}, d.Share, &spilled, func(task *exec.Task) error {
			got, err := groupSortedAll(task, records, d.BatchRows, stop)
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
	records := optest.PairsOf(rand.New(rand.NewPCG(1, 2)), optest.Texts, 15_000, 5)
	for at, spill := range optest.FailingSpills(t) {
		err := optest.AttemptOf(t, spill, 600<<10, new(int), func(task *exec.Task) error {
			_, err := groupSortedAll(task, records, 500, 1<<40)
			return err
		})
		if failed := spill.Calls >= at; failed && !errors.Is(err, optest.ErrInjected) || !failed && (err != nil || spill.Runs == 0) {
			t.Errorf("call %d of %d fails: error %v", at, spill.Calls, err)
		}
	}
}

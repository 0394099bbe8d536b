package aggregate

import (
	"fmt"
	"slices"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// aggregateAll aggregates records whose values are accumulators, and stops after the given number of keys.
func aggregateAll[K, A any](t *exec.Task, fold Fold, records []batch.KV[K, A], d optest.Drawn, stop int) (out []batch.KV[K, A], err error) {
	codec, keyer := optest.NormalisedCodec[K, A](), optest.KeyerOf[K]()
	src := optest.NewSource(optest.Arriving(t), codec, normalised(keyer, records), d.BatchRows)
	keep := optest.Consuming(func(kv batch.KV[K, A]) bool {
		out = append(out, kv)
		return len(out) < stop
	})
	err = Pull(t, src, KeyedFor[K, string, A](fold), d.Ordered, keep)
	return out, err
}

// TestAggregateSpills compares with a map. The order of unordered keys must be that of an aggregation in memory.
func TestAggregateSpills(t *testing.T) {
	spilled, unordered := 0, 0
	t.Run(optest.Numbers.Name, func(t *testing.T) {
		aggregates[int64, sizes](t, optest.Numbers, longest, 700<<10, &spilled, &unordered)
	})
	t.Run(optest.Texts.Name, func(t *testing.T) { aggregates[string, string](t, optest.Texts, concat, 1<<20, &spilled, &unordered) })
	t.Run(optest.Places.Name, func(t *testing.T) {
		aggregates[optest.Place, sizes](t, optest.Places, longest, 800<<10, &spilled, &unordered)
	})
	if spilled == 0 || unordered == 0 {
		t.Errorf("%d runs were spilled with ordered keys, %d with unordered keys", spilled, unordered)
	}
}

// aggregates adds the number of spilled runs to spilled if keys are ordered, otherwise to unordered.
func aggregates[K, A comparable](t *testing.T, keys optest.Keys[K], fold Fold, least int64, spilled, unordered *int) {
	optest.CheckFraction(t, 8, func() bool { return *spilled > 0 && *unordered > 0 }, func(rt *rapid.T) {
		d := optest.Draw(rt, least)
		d.Distinct = max(d.Distinct, d.Records/1000) // so that an accumulator fits into a share
		records := optest.PairsOf(d.Rand, keys, d.Records, d.Distinct)
		in := make([]batch.KV[K, A], len(records))
		for i, kv := range records {
			in[i].Key = kv.Key
			fold.Add.One(unsafe.Pointer(&in[i].Value), unsafe.Pointer(&kv.Value), true)
		}
		var want []batch.KV[K, A]
		for _, g := range optest.Grouped(optest.KeyerOf[K](), records) {
			var acc A
			for i, v := range g.Value {
				fold.Add.One(unsafe.Pointer(&acc), unsafe.Pointer(&v), i == 0)
			}
			want = append(want, batch.KV[K, A]{Key: g.Key, Value: acc})
		}
		if !d.Ordered {
			err := optest.AttemptOf(t, &optest.MemorySpill{}, 1<<40, new(int), func(task *exec.Task) (err error) {
				inMemory, err := aggregateAll(task, fold, in, d, 1<<40)
				slices.SortFunc(want, optest.ByPosition(inMemory))
				return err
			})
			if err != nil {
				rt.Fatal(err)
			}
		}
		stop := rapid.SampledFrom([]int{1 << 40, 1, 300}).Draw(rt, "stop")
		runs := 0
		err := optest.AttemptOf(t, &optest.MemorySpill{}, d.Share, &runs, func(task *exec.Task) error {
			got, err := aggregateAll(task, fold, in, d, stop)
			if err == nil && !slices.Equal(got, want[:min(len(want), stop)]) {
				rt.Errorf("%d keys, want %d; or the accumulators or the order differ", len(got), len(want))
			}
			return err
		})
		if err != nil {
			rt.Fatal(err)
		}
		if d.Ordered {
			*spilled += runs
		} else {
			*unordered += runs
		}
	})
}

// TestListsAreCounted checks that lists in accumulators are counted with the size of their Go values.
func TestListsAreCounted(t *testing.T) {
	const n, elements, least = 6000, 20, 6000 * 20 * 16
	in := optest.Lists(n, elements)
	fold := Fold{Merge: Each(func(acc *[]string, other []string, _ bool) { *acc = append(*acc, other...) })}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		codec := optest.NormalisedCodec[int64, []string]()
		g := newAggregator(task, KeyedFor[int64, string, []string](fold), true)
		defer g.table.Release()
		err := g.collect(optest.NewSource(memory.NewGoAllocator(), codec, normalised(optest.KeyerOf[int64](), in), 1000))
		if used := task.Share.Used(); used < least {
			t.Errorf("accumulators of %d bytes are counted as %d", least, used)
		}
		return err
	})
}

// zeroSizes returns an empty accumulator for each record.
func zeroSizes[K any](records []batch.KV[K, string]) []batch.KV[K, sizes] {
	out := make([]batch.KV[K, sizes], len(records))
	for i, kv := range records {
		out[i].Key = kv.Key
	}
	return out
}

func TestSpillFails(t *testing.T) {
	for _, ordered := range []bool{true, false} {
		t.Run(fmt.Sprintf("ordered=%v", ordered), func(t *testing.T) {
			optest.CheckSpills(t, 900<<10, func(task *exec.Task, records []batch.KV[string, string], d optest.Drawn) (int, error) {
				d.Ordered = ordered
				out, err := aggregateAll(task, longest, zeroSizes(records), d, 1<<40)
				return len(out), err
			})
		})
	}
}

func TestKeyLargerThanTheShare(t *testing.T) {
	optest.CheckHugeKey(t, func(task *exec.Task, records []batch.KV[string, string], _ optest.Drawn) error {
		_, err := combineAll[string, sizes](task, longest, records)
		return err
	})
	optest.CheckHugeKey(t, func(task *exec.Task, records []batch.KV[string, string], d optest.Drawn) error {
		_, err := aggregateAll(task, concat, records, d, 1<<40)
		return err
	})
}

func TestFewRunsWhenOthersKeepAll(t *testing.T) {
	optest.CheckFewRuns(t, func(task *exec.Task, records []batch.KV[int64, string], d optest.Drawn) error {
		_, err := aggregateAll(task, longest, zeroSizes(records), d, 1<<40)
		return err
	})
}

func TestWork(t *testing.T) {
	optest.CheckWork(t, map[string]optest.WorkOperator{"ordered": aggregateWork(true), "unordered": aggregateWork(false)})
}

func aggregateWork(ordered bool) optest.WorkOperator {
	return func(t *exec.Task, rows []optest.WorkRow, w *optest.Work) (in, out int, err error) {
		x := KeyedFor[string, None, int64](CountFold)
		g := newAggregator(t, x, ordered)
		defer g.table.Release()
		if err := g.collect(optest.WorkSource(t, rows)); err != nil {
			return 0, 0, err
		}
		w.Probes = float64(g.table.Probes())
		results := newResults(t, x, false, optest.Consuming(func(r optest.WorkRow) bool { out += int(r.Value); return true }))
		err = g.feed(results, exec.Stream{})
		results.Flush()
		return len(rows), out, err
	}
}

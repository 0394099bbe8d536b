package group

import (
	"errors"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	_ "fletch/test/seed" // seeds rapid
)

// TestGroupSpills compares with a map. It ranges over all values of some groups, over the first values of others, and over none of
// the rest.
func TestGroupSpills(t *testing.T) {
	spilled := 0
	t.Run(optest.Numbers.Name, func(t *testing.T) { groupsSpill(t, optest.Numbers, &spilled) })
	t.Run(optest.Texts.Name, func(t *testing.T) { groupsSpill(t, optest.Texts, &spilled) })
	t.Run(optest.Places.Name, func(t *testing.T) { groupsSpill(t, optest.Places, &spilled) })
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

// wanted returns how many values of a group are ranged over, by the number of the group.
func wanted(group int) int { return []int{1 << 40, 0, 1, 1 << 40, 3}[group%5] }

// take returns the first n values.
func take(n int, values iter.Seq[string]) (out []string) {
	if n == 0 {
		return nil
	}
	for v := range values {
		if out = append(out, v); len(out) == n {
			break
		}
	}
	return out
}

func groupAll[K any](t *exec.Task, records []batch.KV[K, string], d optest.Drawn) (out []batch.KV[K, []string], err error) {
	codec := optest.CodecOf[batch.KV[K, string]]()
	src := optest.NewSource(optest.Arriving(t), codec, records, d.BatchRows)
	err = GroupOf(t, src, codec, d.Ordered, func(k K, values iter.Seq[string]) {
		out = append(out, batch.KV[K, []string]{Key: k, Value: take(wanted(len(out)), values)})
	})
	return out, err
}

func equalGroups[K comparable](a, b batch.KV[K, []string]) bool {
	return a.Key == b.Key && slices.Equal(a.Value, b.Value)
}

func groupsSpill[K comparable](t *testing.T, keys optest.Keys[K], spilled *int) {
	optest.CheckFraction(t, 8, func() bool { return *spilled > 0 }, func(rt *rapid.T) {
		d := optest.Draw(rt, 800<<10)
		records := optest.PairsOf(d.Rand, keys, d.Records, d.Distinct)
		want := optest.Grouped(optest.KeyerOf[K](), records)
		if !d.Ordered {
			err := optest.AttemptOf(t, &optest.MemorySpill{}, 1<<40, new(int), func(task *exec.Task) error {
				inMemory, err := groupAll(task, records, d)
				slices.SortFunc(want, optest.ByPosition(inMemory))
				return err
			})
			if err != nil {
				rt.Fatal(err)
			}
		}
		for i := range want {
			want[i].Value = want[i].Value[:min(wanted(i), len(want[i].Value))]
		}
		err := optest.AttemptOf(t, &optest.MemorySpill{}, d.Share, spilled, func(task *exec.Task) error {
			got, err := groupAll(task, records, d)
			if err == nil && !slices.EqualFunc(got, want, equalGroups) {
				rt.Errorf("%d groups, want %d; or the values or the order differ", len(got), len(want))
			}
			return err
		})
		if err != nil {
			rt.Fatal(err)
		}
	})
}

// both is a key with its values in two inputs.
type both[K any] struct {
	key         K
	left, right []string
}

func coGroupAll[K any](t *exec.Task, left, right []batch.KV[K, string], d optest.Drawn) (out []both[K], err error) {
	codec := optest.CodecOf[batch.KV[K, string]]()
	ls, rs := optest.NewSource(optest.Arriving(t), codec, left, d.BatchRows), optest.NewSource(optest.Arriving(t), codec, right, d.BatchRows)
	err = CoGroupOf(t, codec, d.Ordered, func(k K, vs, ws iter.Seq[string]) {
		n := len(out)
		b := both[K]{key: k}
		if n%2 == 0 {
			b.left, b.right = take(wanted(n), vs), take(wanted(n+1), ws)
		} else {
			b.right, b.left = take(wanted(n+1), ws), take(wanted(n), vs)
		}
		out = append(out, b)
	}, ls, rs)
	return out, err
}

// TestCoGroupSpills compares with the groups of each input.
func TestCoGroupSpills(t *testing.T) {
	spilled := 0
	optest.CheckFraction(t, 6, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		d, keyer := optest.Draw(rt, 1500<<10), optest.KeyerOf[string]()
		left := optest.PairsOf(d.Rand, optest.Texts, d.Records, d.Distinct)
		right := optest.PairsOf(d.Rand, optest.Texts, rapid.SampledFrom([]int{12_000, 0, 300}).Draw(rt, "right"), d.Distinct+d.Distinct/2)
		want := map[string]*both[string]{}
		for _, g := range optest.Grouped(keyer, left) {
			want[g.Key] = &both[string]{g.Key, g.Value, nil}
		}
		for _, g := range optest.Grouped(keyer, right) {
			if want[g.Key] == nil {
				want[g.Key] = &both[string]{key: g.Key}
			}
			want[g.Key].right = g.Value
		}
		order := func(k string) string {
			if d.Ordered {
				return k
			}
			return string(keyed.Order(0, keyer.Rows(), false)(nil, unsafe.Pointer(&k)))
		}
		err := optest.AttemptOf(t, &optest.MemorySpill{}, d.Share, &spilled, func(task *exec.Task) error {
			got, err := coGroupAll(task, left, right, d)
			if err != nil {
				return err
			}
			for i, g := range got {
				w := want[g.key]
				if w == nil || !slices.Equal(g.left, w.left[:min(wanted(i), len(w.left))]) || !slices.Equal(g.right, w.right[:min(wanted(i+1), len(w.right))]) {
					rt.Fatalf("key %q has the values %q and %q, want %v", g.key, g.left, g.right, w)
				}
				if i > 0 && order(got[i-1].key) >= order(g.key) {
					rt.Fatalf("key %q comes after %q", g.key, got[i-1].key)
				}
			}
			if len(got) != len(want) {
				rt.Fatalf("%d keys, want %d", len(got), len(want))
			}
			return nil
		})
		if err != nil {
			rt.Fatal(err)
		}
	})
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

// TestValuesEnd ranges over the values of a group twice, and after its function has returned. Both must fail, whether the values
// are in memory or on disk.
func TestValuesEnd(t *testing.T) {
	records := optest.PairsOf(rand.New(rand.NewPCG(1, 2)), optest.Texts, 20_000, 2)
	codec := optest.CodecOf[batch.KV[string, string]]()
	for _, share := range []int64{1 << 20, 1 << 40} {
		for want, use := range map[string]func(values, before iter.Seq[string]){
			"ranged over once": func(values, _ iter.Seq[string]) { take(2, values); take(1, values) },
			"after its function has returned": func(_, before iter.Seq[string]) {
				if before != nil {
					take(1, before)
				}
			},
		} {
			var before iter.Seq[string]
			err := optest.AttemptOf(t, &optest.MemorySpill{}, share, new(int), func(task *exec.Task) error {
				return GroupOf(task, optest.NewSource(optest.Arriving(task), codec, records, 500), codec, true,
					func(_ string, values iter.Seq[string]) {
						use(values, before)
						before = values
					})
			})
			faulttest.Want(t, err, fault.User, want)
		}
	}
}

// TestPulledValuesEnd goes on with a range that began in time, during the next group.
func TestPulledValuesEnd(t *testing.T) {
	records := optest.PairsOf(rand.New(rand.NewPCG(1, 2)), optest.Texts, 1000, 2)
	codec := optest.CodecOf[batch.KV[string, string]]()
	err := optest.AttemptOf(t, &optest.MemorySpill{}, 1<<40, new(int), func(task *exec.Task) error {
		var next func() (string, bool)
		src := optest.NewSource(optest.Arriving(task), codec, records, 500)
		return GroupOf(task, src, codec, true, func(_ string, values iter.Seq[string]) {
			if next == nil {
				var stop func()
				next, stop = iter.Pull(values)
				t.Cleanup(stop)
			}
			next()
		})
	})
	faulttest.Want(t, err, fault.User, "after its function has returned")
}

// TestSkippedValuesAreProgress has a spilled group whose values are not ranged over. Reading past them must count as
// progress, as spilling them does. Values in memory are skipped at once.
func TestSkippedValuesAreProgress(t *testing.T) {
	codec := optest.CodecOf[batch.KV[string, string]]()
	records := optest.PairsOf(rand.New(rand.NewPCG(1, 2)), optest.Texts, 15_000, 1)
	optest.OnCoroutineWithin(t, 600<<10, func(task *exec.Task) error {
		var before int64
		src := optest.NewSource(optest.Arriving(task), codec, records, 500)
		err := GroupOf(task, src, codec, true, func(string, iter.Seq[string]) { before = optest.Ticks(task) })
		if ticks := optest.Ticks(task) - before; ticks < int64(len(records)-1) {
			t.Errorf("%d ticks for %d skipped values", ticks, len(records))
		}
		return err
	})
}

func TestSpilledBatchesAreFreed(t *testing.T) {
	optest.OnCoroutine(t, func(task *exec.Task) error {
		src := optest.Shrinking()
		g := newGroupCollector(task, 0, optest.SideOf(optest.CodecOf[optest.TextPair]()), true, held.Order{})
		defer g.release()
		err := errors.Join(g.collect(src), g.spillRest())
		if src.Count(); src.Most > 1 {
			t.Errorf("a grouping keeps %d batches after it has spilled them", src.Most)
		}
		return err
	})
}

// onFirst is a source that calls a function before its first batch.
type onFirst struct {
	exec.Source
	call func()
}

func (s *onFirst) Next() (arrow.Record, error) {
	if s.call != nil {
		s.call()
		s.call = nil
	}
	return s.Source.Next()
}

// TestCoGroupSpillsTheLargerInput has a left input that holds all memory when another attempt begins. The right input then gets no
// memory before the left one is spilled, so CoGroup must spill the left one.
func TestCoGroupSpillsTheLargerInput(t *testing.T) {
	left, right := make([]batch.KV[int64, string], 50_000), make([]batch.KV[int64, string], 50_000)
	for i := range left {
		left[i] = batch.KV[int64, string]{Key: int64(i), Value: strings.Repeat("l", 300)}
		right[i].Key = int64(i)
	}
	codec, spill := optest.CodecOf[batch.KV[int64, string]](), &optest.MemorySpill{}
	optest.WithAnother(t, spill, func(task *exec.Task, join func()) error {
		before, pairs := -1, 0
		err := CoGroupOf(task, codec, true, func(_ int64, vs, ws iter.Seq[string]) { pairs += len(take(9, vs)) * len(take(9, ws)) },
			optest.NewSource(optest.Arriving(task), codec, left, 1000),
			&onFirst{optest.NewSource(optest.Arriving(task), codec, right, 1000), func() {
				join()
				before = spill.Runs
			}})
		if before != 0 || spill.Runs != 1 || pairs != len(left) {
			t.Errorf("%d runs, %d of them before the other attempt began; %d keys of %d in both inputs", spill.Runs, before, pairs, len(left))
		}
		return err
	})
}

func TestSpillFails(t *testing.T) {
	t.Run("one input", func(t *testing.T) {
		optest.CheckSpills(t, 1<<20, func(task *exec.Task, records []batch.KV[string, string], d optest.Drawn) (int, error) {
			out, err := groupAll(task, records, d)
			return len(out), err
		})
	})
	t.Run("two inputs", func(t *testing.T) {
		optest.CheckSpills(t, 1200<<10, func(task *exec.Task, records []batch.KV[string, string], d optest.Drawn) (int, error) {
			out, err := coGroupAll(task, records[:len(records)/2], records[len(records)/2:], d)
			return len(out), err
		})
	})
}

func TestKeyLargerThanTheShare(t *testing.T) {
	optest.CheckHugeKey(t, func(task *exec.Task, records []batch.KV[string, string], d optest.Drawn) error {
		_, err := groupAll(task, records, d)
		return err
	})
	optest.CheckHugeKey(t, func(task *exec.Task, records []batch.KV[string, string], d optest.Drawn) error {
		_, err := coGroupAll(task, nil, records, d)
		return err
	})
}

func TestFewRunsWhenOthersKeepAll(t *testing.T) {
	optest.CheckFewRuns(t, func(task *exec.Task, records []batch.KV[int64, string], d optest.Drawn) error {
		_, err := groupAll(task, records, d)
		return err
	})
}

func TestWork(t *testing.T) { optest.CheckWork(t, map[string]optest.WorkOperator{"group": groupWork}) }

func groupWork(t *exec.Task, rows []optest.WorkRow, w *optest.Work) (in, out int, err error) {
	codec := optest.NormalisedCodec[string, int64]()
	g := newGroupCollector(t, 0, optest.SideOf(codec), false, held.Order{})
	err = g.collect(optest.WorkSource(t, rows))
	w.Probes = float64(g.groups.table.Probes())
	g.release()
	if err != nil {
		return 0, 0, err
	}
	*t.Spill.(*optest.MemorySpill) = optest.MemorySpill{}
	err = GroupOf(t, optest.WorkSource(t, rows), codec, false, func(_ string, values iter.Seq[int64]) {
		for range values {
			out++
		}
	})
	return len(rows), out, err
}

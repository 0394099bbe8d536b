package join

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
)

// lookupKinds are the joins that can look up the right input, and those that can look up the left one.
var lookupKinds = [2][]string{{"inner", "left", "semi", "anti"}, {"inner", "right"}}

// lookup returns the sorted results of a join that looks up each record of an input in the other one. The attempt streams the
// records in the given number of runs.
func (b *joinInputs) lookup(t *exec.Task, kind string, input, batchRows, runs, wanted int) (out []string, err error) {
	j := b.of(kind, func(s string) bool {
		out = append(out, s)
		return len(out) < wanted
	})
	probe, codec, build := b.left, b.rc, b.right
	if input == 1 {
		probe, codec, build = b.right, b.lc, b.left
	}
	partitions := []int{1, 5, 16, 37}[batchRows%4]
	t.Partitions = func(int) int { return partitions }
	t.SideInput = func(exchange, lo, hi int) (exec.Source, error) {
		if exchange != 7 {
			return nil, fmt.Errorf("exchange %d", exchange)
		}
		if err := b.open(t); err != nil {
			return nil, err
		}
		some := slices.DeleteFunc(slices.Clone(build), func(kv batch.KV[float64, string]) bool {
			p := int(batch.Partition(batch.HashBytes(b.keyer.Append(nil, &kv.Key)), partitions))
			return p < lo || p >= hi
		})
		return optest.NewSource(memory.NewGoAllocator(), codec, some, batchRows), nil
	}
	for run := range runs {
		s := j.probe(t, input)
		for i := run; i < len(probe); i += runs {
			if !optest.Send(s, probe[i]) {
				break
			}
		}
		if err := s.Finish(); err != nil {
			return nil, err
		}
	}
	slices.Sort(out)
	return out, nil
}

// TestLookup compares with nested loops, with a share that has room for the table and with one that has not.
func TestLookup(t *testing.T) {
	for _, share := range []int64{1400 << 10, 1 << 30} {
		spilled := 0
		optest.CheckFraction(t, 4, func() bool { return spilled > 0 || share == 1<<30 }, func(rt *rapid.T) {
			r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
			keys := rapid.SampledFrom([]int{3, 3000, 1, 100_000}).Draw(rt, "keys")
			sizes := []int{300, 0, 1, 40}
			if keys > 3 {
				sizes = append(sizes, 9000)
			}
			b := newJoinInputs(t, r, rapid.SampledFrom(sizes).Draw(rt, "left"), rapid.SampledFrom(sizes).Draw(rt, "right"), keys)
			input := rapid.IntRange(0, 1).Draw(rt, "input")
			kind := rapid.SampledFrom(lookupKinds[input]).Draw(rt, "kind")
			batchRows, runs := rapid.IntRange(1, 50).Draw(rt, "batchRows"), rapid.IntRange(1, 3).Draw(rt, "runs")
			want := b.naive(kind)
			mem, spill := memory.NewCheckedAllocator(memory.NewGoAllocator()), &optest.MemorySpill{}
			task := &exec.Task{Spill: spill, Memory: mem}
			err := optest.RunOnCoroutine(t, task, share, func(task *exec.Task) error {
				got, err := b.lookup(task, kind, input, batchRows, runs, math.MaxInt)
				if used := task.Share.Used(); used != 0 {
					rt.Errorf("%d bytes are kept in the share", used)
				}
				if err == nil && !slices.Equal(got, want) {
					rt.Errorf("%d records, want %d: %.200q, want %.200q", len(got), len(want), got, want)
				}
				return err
			})
			if err != nil {
				rt.Fatal(err)
			}
			if task.Metrics().RowsIn != 0 || task.Progress.Rows.Load() != 0 {
				rt.Errorf("%d rows of the side input are counted, %d in the progress", task.Metrics().RowsIn, task.Progress.Rows.Load())
			}
			spilled += spill.Runs
			spill.Close()
			mem.AssertSize(t, 0)
		})
		if (spilled > 0) != (share < 1<<30) {
			t.Errorf("with a share of %d bytes there were %d spilled runs", share, spilled)
		}
	}
}

// TestLookupShortRun expects an error if the run with the records that were spilled ends too early.
func TestLookupShortRun(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 3000, 3000, 10_000)
	spill := &optest.MemorySpill{Short: true}
	defer spill.Close()
	pool := budget.NewPool(8<<20, 1, 1)
	err := optest.RunInPool(t, &exec.Task{Spill: spill}, pool, func(task *exec.Task) error {
		other := pool.NewCommon() // so records are spilled, and then there is room for the side input
		defer other.Close()
		if !other.Take(2 << 20) {
			t.Error("a quarter of the pool can't be taken")
		}
		_, err := b.lookup(task, "inner", 0, 50, 1, math.MaxInt)
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "rows early") {
		t.Errorf("%d runs, error %v", spill.Runs, err)
	}
}

// TestLookupFails expects the failures of the side input and of the spill as errors.
func TestLookupFails(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 9000, 9000, 10_000)
	lost := errors.New("lost")
	err := optest.RunOnCoroutine(t, &exec.Task{}, 1<<30, func(task *exec.Task) error {
		j := b.of("inner", func(string) bool { return true })
		task.SideInput = func(_, _, _ int) (exec.Source, error) { return nil, lost }
		s := j.probe(task, 0)
		for _, rec := range b.left {
			optest.Send(s, rec)
		}
		return s.Finish()
	})
	if !errors.Is(err, lost) {
		t.Errorf("the side input cannot be opened: %v", err)
	}
	for at, spill := range optest.FailingSpills(t) {
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill}, 1400<<10, func(task *exec.Task) error {
			_, err := b.lookup(task, "inner", 0, 50, 1, math.MaxInt)
			return err
		})
		spill.Close()
		if spill.Calls < at { // no call has failed
			if err != nil || spill.Calls < 2 {
				t.Fatalf("without a failure: %d calls, error %v", spill.Calls, err)
			}
			continue
		}
		if !errors.Is(err, optest.ErrInjected) {
			t.Fatalf("call %d: %v", at, err)
		}
	}
}

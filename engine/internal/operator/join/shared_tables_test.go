package join

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
)

// lookupTogether runs attempts that join at the same time and share their tables. It returns their errors, and checks the results
// of the others.
func lookupTogether(t *testing.T, b *joinInputs, pool *budget.Pool, writers ...string) (errs []error) {
	tables, before := new(exec.State), pool.Used()
	want := b.naive("inner")
	errs = make([]error, len(writers))
	var all sync.WaitGroup
	for i := range writers {
		all.Go(func() {
			task := &exec.Task{Shared: tables, Writers: func(int) string { return writers[i] }}
			errs[i] = optest.RunInPool(t, task, pool, func(task *exec.Task) error {
				got, err := b.lookup(task, "inner", 0, 50, 2, math.MaxInt)
				if err == nil && !slices.Equal(got, want) {
					t.Errorf("attempt %d has %d records, want %d", i, len(got), len(want))
				}
				return err
			})
			task.Share.Close()
		})
	}
	all.Wait()
	if tables.Close(); pool.Used() != before {
		t.Errorf("%d bytes were not given back", pool.Used()-before)
	}
	return errs
}

// TestAttemptsShareTables makes one table for each set of records: with keys that do not repeat, and with keys that do.
func TestAttemptsShareTables(t *testing.T) {
	for _, keys := range []int{100, 1_000_000_000} {
		b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 3000, 2000, keys)
		var opened atomic.Int64
		b.open = func(*exec.Task) error { opened.Add(1); return nil }
		if err := errors.Join(lookupTogether(t, b, budget.NewPool(128<<20, 8, 8), "a", "a", "a", "b", "a")...); err != nil {
			t.Error(err)
		}
		if n := opened.Load(); n != 2*8 {
			t.Errorf("%d ranges were read, want one for each core and each of two sets of writers", n)
		}
	}
}

// TestTableDoesNotFit has no memory for the table. One attempt finds that out for all. Each of them then spills its records, and reads the
// side input once for each of its two runs, in as many parts as there are buckets.
func TestTableDoesNotFit(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 3000, 2000, 100)
	var opened atomic.Int64
	b.open = func(*exec.Task) error { opened.Add(1); return nil }
	pool := budget.NewPool(128<<20, 1, 4) // one range
	held := pool.NewCommon()
	defer held.Close()
	if !held.Take(32 << 20) {
		t.Fatal("the common memory can't be taken")
	}
	if err := errors.Join(lookupTogether(t, b, pool, "a", "a", "a", "a")...); err != nil {
		t.Error(err)
	}
	if n := opened.Load(); n != 1+4*2*lookupBuckets {
		t.Errorf("the side input was opened %d times", n)
	}
}

// TestAttemptsReadRanges holds four attempts until each has opened its own range of the side input. Then one of them fails, is cancelled,
// or lowers the limit of the memory. The others must still get their results, from a new table or without one.
func TestAttemptsReadRanges(t *testing.T) {
	lost := errors.New("lost")
	const attempts = 4
	for name, c := range map[string]struct {
		last           func(*exec.Task) error
		failed, opened int
	}{
		"succeeds":  {func(*exec.Task) error { return nil }, 0, attempts},
		"lost":      {func(*exec.Task) error { return lost }, 1, 2 * attempts},
		"cancelled": {func(t *exec.Task) error { t.Coroutine.Cancel(lost); return nil }, 1, 2 * attempts},
		"panic":     {func(*exec.Task) error { panic(lost) }, 1, 2 * attempts},
		"refused":   {func(t *exec.Task) error { t.Share.Pool().SetLimit(128 << 20); return nil }, 0, attempts + attempts*2*lookupBuckets},
	} {
		t.Run(name, func(t *testing.T) {
			pool := budget.NewPool(256<<20, attempts, attempts)
			others := pool.NewCommon()
			defer others.Close()
			others.Take(32 << 20) // half of the common memory
			b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 3000, 2000, 1000)
			var opened atomic.Int64
			all := make(chan struct{})
			b.open = func(t *exec.Task) error {
				if opened.Add(1) != attempts {
					<-all
					return nil
				}
				defer close(all)
				return c.last(t)
			}
			errs := lookupTogether(t, b, pool, "a", "a", "a", "a")
			failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
			if len(failed) != c.failed || c.failed > 0 && !errors.Is(failed[0], lost) || int(opened.Load()) != c.opened {
				t.Errorf("%d ranges were opened, want %d; the errors are %v", opened.Load(), c.opened, failed)
			}
		})
	}
}

// TestFailureLeavesRanges fails an attempt before the other ranges are claimed. The next attempt must not wait for them.
func TestFailureLeavesRanges(t *testing.T) {
	b, lost := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 300, 200, 100), errors.New("lost")
	var opened atomic.Int64
	b.open = func(*exec.Task) error {
		if opened.Add(1) == 1 {
			return lost
		}
		return nil
	}
	errs := lookupTogether(t, b, budget.NewPool(256<<20, 16, 1), "a", "a")
	if (errs[0] == nil) == (errs[1] == nil) || opened.Load() != 1+16 {
		t.Errorf("%d ranges were opened; the errors are %v", opened.Load(), errs)
	}
}

// TestLookupOwnLists looks up values with lists, and changes them. Other attempts and records must not see that.
func TestLookupOwnLists(t *testing.T) {
	type kv = batch.KV[int64, []int64]
	codec, err := batch.CodecOf[kv]()
	if err != nil {
		t.Fatal(err)
	}
	pool := budget.NewPool(64<<20, 2, 2)
	tables := new(exec.State)
	defer tables.Close()
	var all sync.WaitGroup
	for range 2 {
		all.Go(func() {
			pairs := 0
			err := optest.RunInPool(t, &exec.Task{Shared: tables}, pool, func(task *exec.Task) error {
				task.SideInput = func(_, _, _ int) (exec.Source, error) {
					return optest.NewSource(memory.NewGoAllocator(), codec, []kv{{Key: 1, Value: []int64{1, 2}}, {Key: 2, Value: []int64{3}}}, 1), nil
				}
				j := JoinOf[int64, []int64]{Codec: codec, Pair: func(_ *int64, _, w *[]int64) bool {
					if pairs++; (*w)[0] != 1 {
						t.Errorf("a list is %v", *w)
					}
					(*w)[0] = 9
					return true
				}}
				s := j.probe(task, 0)
				for range 1000 {
					optest.Send(s, kv{Key: 1})
				}
				return s.Finish()
			})
			if err != nil || pairs != 1000 {
				t.Errorf("%d pairs, error %v", pairs, err)
			}
		})
	}
	all.Wait()
}

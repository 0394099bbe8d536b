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

	"fletch/engine/batch"
	"fletch/engine/budget"
	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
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
		if n := opened.Load(); n != 2 {
			t.Errorf("%d tables were made, want one for each of two sets of writers", n)
		}
	}
}

// TestTableDoesNotFit has no memory for the table. One attempt finds that out for all. Each of them then spills its records, and reads the
// side input once for each of its two runs, in as many parts as there are buckets.
func TestTableDoesNotFit(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 3000, 2000, 100)
	var opened atomic.Int64
	b.open = func(*exec.Task) error { opened.Add(1); return nil }
	pool := budget.NewPool(128<<20, 8, 8)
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

// TestSharedTableFails lets the first attempt fail or be cancelled while it makes the table. The others make it themselves.
func TestSharedTableFails(t *testing.T) {
	lost := errors.New("lost")
	for name, open := range map[string]func(*exec.Task) error{
		"lost":      func(*exec.Task) error { return lost },
		"cancelled": func(t *exec.Task) error { t.Coroutine.Cancel(lost); return nil },
		"panic":     func(*exec.Task) error { panic(lost) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 3000, 2000, 1000)
			var opened atomic.Int64
			b.open = func(t *exec.Task) error {
				if opened.Add(1) > 1 {
					return nil
				}
				return open(t)
			}
			errs := lookupTogether(t, b, budget.NewPool(64<<20, 4, 4), "a", "a", "a", "a")
			failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
			if len(failed) != 1 || !errors.Is(failed[0], lost) || opened.Load() != 2 {
				t.Errorf("%d tables were begun, the errors are %v", opened.Load(), failed)
			}
		})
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

package local_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// inGoroutines calls f for each number on eight goroutines at once, and emits the number if none has failed.
func inGoroutines(in numbers, f func(t *engine.Task, goroutine int64) error) numbers {
	return engine.Process(in, func(t *engine.Task, n int64, emit func(int64)) error {
		var wg sync.WaitGroup
		errs := make([]error, 8)
		for i := range errs {
			wg.Go(func() { errs[i] = f(t, int64(i)) })
		}
		wg.Wait()
		emit(n)
		return errors.Join(errs...)
	})
}

// TestLookupInGoroutines never calls Get on a task's own goroutine, so another one has to build each table.
func TestLookupInGoroutines(t *testing.T) {
	type name struct{ First, Last string }
	const keys = 20_000
	nameOf := func(n int64) name { return name{fmt.Sprint(n / 100), fmt.Sprint(n % 100)} }
	job := engine.NewJob("goroutines")
	all := engine.Range(job, 0, keys)
	plain := engine.NewLookup(engine.KeyBy(all, func(n int64) int64 { return -n }))
	encoded := engine.NewLookup(engine.Map(all, func(n int64) engine.KV[name, []int64] {
		return engine.Pair(nameOf(n), []int64{n})
	}))
	checked := inGoroutines(engine.Repartition(engine.Range(job, 0, 6), 3), func(t *engine.Task, first int64) error {
		for n := first; n < keys; n += 2 {
			number, _ := plain.Get(t, -n)
			list, _ := encoded.Get(t, nameOf(n))
			if number != n || !slices.Equal(list, []int64{n}) {
				return fmt.Errorf("the values of %d are %d and %v", n, number, list)
			}
		}
		return nil
	})
	if got, err := local.Collect(t.Context(), checked); err != nil || len(got) != 6 {
		t.Errorf("got %v: %v", got, err)
	}
}

func TestTaskInGoroutines(t *testing.T) {
	const names, records = 500, 4
	counted := inGoroutines(engine.Range(engine.NewJob("goroutines"), 0, records), func(t *engine.Task, _ int64) error {
		for i := range names {
			t.Add(fmt.Sprint("counter ", i), 1)
		}
		t.Logger().Debug("counted")
		t.Warn("a warning")
		return t.Do(t.Context().Err)
	})
	_, done, err := local.CollectReport(t.Context(), counted, local.Config{})
	if err != nil || len(done.Counters) != names {
		t.Fatalf("%d counters: %v", len(done.Counters), err)
	}
	for name, n := range done.Counters {
		if n != 8*records {
			t.Errorf("%s is %d", name, n)
		}
	}
}

// TestMistakesInGoroutines allows quarantining. A goroutine can't be unwound, so its function goes on without an answer.
func TestMistakesInGoroutines(t *testing.T) {
	type mistake func(*engine.Task, engine.Lookup[int64, int64])
	mistakes := map[string]mistake{
		"the key 0 has two values": func(t *engine.Task, table engine.Lookup[int64, int64]) { table.Get(t, 1) },
		"call NewLookup before":    func(t *engine.Task, _ engine.Lookup[int64, int64]) { engine.Lookup[int, int]{}.Get(t, 1) },
		"a counter's name has":     func(t *engine.Task, _ engine.Lookup[int64, int64]) { t.Add(strings.Repeat("x", 300), 1) },
	}
	for want, commit := range mistakes {
		for _, result := range []error{nil, errBug} {
			job := engine.NewJob("wrong")
			table := engine.NewLookup(residues(job, 11))
			wrong := inGoroutines(engine.Range(job, 0, 5), func(t *engine.Task, _ int64) error {
				commit(t, table)
				return result
			})
			_, err := local.CollectWith(t.Context(), wrong, local.Config{MaxFailedRecords: 100})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("the error is %v, want %q", err, want)
			}
		}
	}
}

package engine_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/local"
)

// failsOnce is a writer whose first batch is lost.
type failsOnce struct{ failed bool }

var errDisk = errors.New("the disk is full")

func (w *failsOnce) Write(arrow.Record) error {
	if w.failed {
		return nil
	}
	w.failed = true
	return errDisk
}

func (w *failsOnce) Close() error { return nil }

// TestRecoverHidesNothing has functions that recover from every panic, such as those that skip bad records. If something fails downstream
// of them, the job must still fail, because records are lost by then.
func TestRecoverHidesNothing(t *testing.T) {
	process := func(in engine.Dataset[int64]) engine.Dataset[int64] {
		return engine.Process(in, func(_ *engine.Task, n int64, emit func(int64)) error {
			defer func() { _ = recover() }()
			emit(n)
			return nil
		})
	}
	flatMap := func(in engine.Dataset[int64]) engine.Dataset[int64] {
		return engine.FlatMap(in, func(n int64) iter.Seq[int64] {
			return func(yield func(int64) bool) {
				defer func() { _ = recover() }()
				yield(n)
			}
		})
	}
	group := func(in engine.Dataset[int64]) engine.Dataset[int64] {
		return engine.GroupByKey(engine.KeyBy(in, func(n int64) int64 { return n }), func(n int64, _ iter.Seq[int64]) iter.Seq[int64] {
			return func(yield func(int64) bool) {
				defer func() { _ = recover() }()
				yield(n)
			}
		})
	}
	for name, operator := range map[string]func(engine.Dataset[int64]) engine.Dataset[int64]{"Process": process, "FlatMap": flatMap, "GroupByKey": group} {
		t.Run(name+" before a panic", func(t *testing.T) {
			in := engine.Map(operator(engine.Range(engine.NewJob("test"), 0, 1000)), func(n int64) int64 {
				if n == 500 {
					panic("ouch")
				}
				return n
			})
			if got, err := local.Collect(context.Background(), in); err == nil || !strings.Contains(err.Error(), "recovered") && !strings.Contains(err.Error(), "ouch") {
				t.Errorf("%d records and error %v, want one that says what went on", len(got), err)
			}
		})
		t.Run(name+" before a failing sink", func(t *testing.T) {
			job := engine.NewJob("test")
			engine.To(operator(engine.Range(job, 0, 100_000)), engine.Sink[int64]{
				Op: "mine.Write", Location: location(t),
				Open: func(*engine.Task, io.Writer) (engine.Writer, error) { return &failsOnce{}, nil },
			})
			if _, err := local.Run(context.Background(), job, local.Config{}); !errors.Is(err, errDisk) {
				t.Errorf("error %v, want that of the sink", err)
			}
		})
	}
}

// TestFunctionsThatIgnoreStop hand on more than is wanted. It is dropped.
func TestFunctionsThatIgnoreStop(t *testing.T) {
	first := func(in engine.Dataset[int64]) []int64 {
		return collect(t, engine.TopN(in, 0, engine.Asc(func(n int64) int64 {
			if n >= exec.VectorRows {
				panic("a record is fed to who wants no more")
			}
			return n
		})))
	}
	job := engine.NewJob("test")
	got := first(engine.FlatMap(engine.Range(job, 0, 1), func(int64) iter.Seq[int64] {
		return func(yield func(int64) bool) {
			for n := range int64(1000) {
				yield(n)
			}
		}
	}))
	if len(got) != 0 {
		t.Errorf("got %v, want nothing", got)
	}
	got = first(engine.Process(engine.Range(job, 0, 1), func(_ *engine.Task, _ int64, emit func(int64)) error {
		for n := range int64(1000) {
			emit(n)
		}
		return nil
	}))
	if len(got) != 0 {
		t.Errorf("got %v, want nothing", got)
	}
}

// TestRecoverAndGoOn has a function emit more after it has recovered from a panic of a later operator, which is what it is told of.
func TestRecoverAndGoOn(t *testing.T) {
	emitted := engine.Process(engine.Range(engine.NewJob("test"), 0, 10), func(_ *engine.Task, n int64, emit func(int64)) error {
		for i := range int64(2 * exec.VectorRows) {
			func() {
				defer func() { _ = recover() }()
				emit(n + i)
			}()
		}
		return nil
	})
	_, err := local.Collect(t.Context(), engine.Map(emitted, func(int64) int64 { panic("ouch") }))
	if err == nil || !strings.Contains(err.Error(), "recovered from a panic") {
		t.Errorf("the error is %v", err)
	}
}

// TestCalledFromAnotherGoroutine calls back while the consumer works, as other goroutines do, and after the function has returned. The record is
// lost, so the job must fail, at the last record as well.
func TestCalledFromAnotherGoroutine(t *testing.T) {
	process := func(in engine.Dataset[int64], keep func(func(int64))) engine.Dataset[int64] {
		return engine.Process(in, func(_ *engine.Task, n int64, emit func(int64)) error {
			keep(emit)
			emit(n)
			return nil
		})
	}
	flatMap := func(in engine.Dataset[int64], keep func(func(int64))) engine.Dataset[int64] {
		return engine.FlatMap(in, func(n int64) iter.Seq[int64] {
			return func(yield func(int64) bool) {
				keep(func(n int64) { yield(n) })
				yield(n)
			}
		})
	}
	for _, c := range []struct {
		name, want string
		operator   func(engine.Dataset[int64], func(func(int64))) engine.Dataset[int64]
	}{
		{"Process", "emit was called", process},
		{"FlatMap", "yield was called", flatMap},
	} {
		for _, records := range []int64{1, 10} {
			for _, during := range []bool{true, false} {
				t.Run(fmt.Sprintf("%s/%d/%t", c.name, records, during), func(t *testing.T) {
					var kept func(int64)
					elsewhere := func(n int64) int64 {
						if n == 0 {
							done := make(chan struct{})
							go func() { defer close(done); kept(-1) }()
							<-done
						}
						return n
					}
					in := engine.Range(engine.NewJob("test"), 0, records)
					out := c.operator(in, func(f func(int64)) { kept = f })
					if during {
						out = engine.Map(out, elsewhere)
					} else {
						out = engine.Union(out, engine.Map(in, elsewhere))
					}
					got, err := local.CollectWith(t.Context(), out, local.Config{MaxFailedRecords: 5})
					if err == nil || !strings.HasPrefix(err.Error(), c.name+" (engine/recover_test.go:") || !strings.Contains(err.Error(), c.want) {
						t.Errorf("%d records, and the error is %v", len(got), err)
					}
				})
			}
		}
	}
}

// TestCalledAfterTheEnd calls back when the only one left to hear of the error is the calling goroutine.
func TestCalledAfterTheEnd(t *testing.T) {
	var kept func(int64)
	collect(t, engine.Process(engine.Range(engine.NewJob("test"), 0, 1), func(_ *engine.Task, _ int64, emit func(int64)) error {
		kept = emit
		return nil
	}))
	defer func() {
		if said := fmt.Sprint(recover()); !strings.HasPrefix(said, "Process (engine/recover_test.go:") {
			t.Errorf("the panic is %s", said)
		}
	}()
	kept(1)
}

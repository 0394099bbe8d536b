package local_test

import (
	"errors"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

// forked is a job with two outputs that must have the same lines. It is interrupted once, and then resumed.
type forked struct {
	t       *testing.T
	dir     string
	declare func(f *forked, ids engine.Dataset[int64]) (a, b engine.Dataset[int64])
	random  bool // the IDs differ in each run
	failAt  int64
	calls   atomic.Int64 // of slow
	broken  bool         // the functions of fail do
}

const forkedIDs = 4800

// slow is the step that a checkpoint saves.
func (f *forked) slow(in engine.Dataset[int64]) engine.Dataset[int64] {
	return pass(in, func(int64) error {
		if f.calls.Add(1) > f.failAt && f.failAt > 0 {
			return errBug
		}
		return nil
	})
}

// fail is a step with a bug.
func (f *forked) fail(in engine.Dataset[int64]) engine.Dataset[int64] {
	return pass(in, func(int64) error {
		if f.broken {
			return errBug
		}
		return nil
	})
}

func (f *forked) run(config local.Config) (report.Job, error) {
	f.calls.Store(0)
	job := engine.NewJob("forked")
	var pieces []engine.Dataset[int64]
	for lo := int64(0); lo < forkedIDs; lo += forkedIDs / 8 {
		pieces = append(pieces, engine.Range(job, lo, lo+forkedIDs/8))
	}
	ids := engine.Map(engine.Union(pieces[0], pieces[1:]...), func(i int64) int64 {
		if f.random {
			return rand.Int64()
		}
		return i * i
	})
	a, b := f.declare(f, ids)
	textio.Write(asLines(a), filepath.Join(f.dir, "a"))
	textio.Write(asLines(b), filepath.Join(f.dir, "b"))
	return local.Run(f.t.Context(), job, config)
}

// interrupt runs the job up to its failure, and removes the cause.
func (f *forked) interrupt() {
	f.t.Helper()
	if _, err := f.run(local.Config{Parallelism: 1, Partitions: 8}); !errors.Is(err, errBug) {
		f.t.Fatalf("the first run: %v", err)
	}
	f.failAt, f.broken = 0, false
}

// resume finishes the job with other slots, and compares its outputs.
func (f *forked) resume() report.Job {
	f.t.Helper()
	done, err := f.run(local.Config{Parallelism: 7, Partitions: 8, Resume: true})
	if err != nil {
		f.t.Fatal(err)
	}
	a, b := readSorted(f.t, filepath.Join(f.dir, "a")), readSorted(f.t, filepath.Join(f.dir, "b"))
	if different := len(slices.Compact(slices.Clone(a))); different != forkedIDs || !slices.Equal(a, b) {
		f.t.Errorf("the outputs differ, or repeat lines: %d and %d lines, %d different", len(a), len(b), different)
	}
	return done
}

// TestResumeAgreesWithForks resumes jobs in which a dataset leads to a checkpoint and to something else. What is stored
// must be used if the dataset is the same again, and only then.
func TestResumeAgreesWithForks(t *testing.T) {
	type ids = engine.Dataset[int64]
	for name, c := range map[string]struct {
		partial bool
		declare func(f *forked, in ids) (a, b ids)
	}{
		"pieces beside a sink": {true, func(f *forked, in ids) (a, b ids) {
			return engine.Checkpoint(f.slow(in), "c", ""), in
		}},
		"pieces after a shuffle": {true, func(f *forked, in ids) (a, b ids) {
			return engine.Checkpoint(f.slow(engine.Repartition(in, 8)), "c", ""), in
		}},
		"pieces after a combiner": {true, func(f *forked, in ids) (a, b ids) {
			return engine.Checkpoint(f.slow(engine.Distinct(in)), "c", ""), in
		}},
		"pieces of two checkpoints": {true, func(f *forked, in ids) (a, b ids) {
			return engine.Checkpoint(f.slow(in), "c", ""), engine.Checkpoint(in, "d", "")
		}},
		"a seal beside a sink": {false, func(f *forked, in ids) (a, b ids) {
			return f.fail(engine.Checkpoint(f.slow(in), "c", "")), in
		}},
		"a seal after shuffles": {false, func(f *forked, in ids) (a, b ids) {
			return f.fail(engine.Checkpoint(f.slow(engine.Repartition(engine.Distinct(in), 8)), "c", "")), engine.Distinct(in)
		}},
		"a seal after another one": {false, func(f *forked, in ids) (a, b ids) {
			return f.fail(engine.Checkpoint(engine.Checkpoint(f.slow(in), "c", ""), "d", "")), in
		}},
		"a seal and a checkpoint without one": {false, func(f *forked, in ids) (a, b ids) {
			first := engine.Checkpoint(f.slow(in), "c", "")
			waits := engine.Broadcast(engine.Repartition(in, 8), first, func(id int64, _ []int64) iter.Seq[int64] {
				return slices.Values([]int64{id})
			})
			return first, engine.Checkpoint(f.fail(waits), "d", "")
		}},
		"a seal of a total": {false, func(f *forked, in ids) (a, b ids) {
			type stored struct{ Most int64 }
			in = engine.Distinct(in)
			most := engine.Checkpoint(engine.Summarize(f.slow(in), func(id *int64, s *stored) agg.Columns {
				return agg.Columns{agg.Max(&s.Most, id)}
			}), "c", "")
			others := engine.FlatMap(engine.MapWith(in, most, func(id int64, s stored) []int64 {
				return slices.DeleteFunc([]int64{id}, func(id int64) bool { return id == s.Most })
			}), slices.Values[[]int64])
			return f.fail(engine.Union(others, engine.Map(most, func(s stored) int64 { return s.Most }))), in
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, random := range []bool{false, true} {
				f := &forked{t: t, dir: t.TempDir(), declare: c.declare, random: random, broken: !c.partial}
				if c.partial {
					f.failAt = forkedIDs * 3 / 4
				}
				f.interrupt()
				done := f.resume()
				most := int64(0)
				if c.partial {
					most = forkedIDs / 2
				}
				if calls := f.calls.Load(); !random && calls > most {
					t.Errorf("a deterministic job has repeated its slow step %d times: %q", calls, done.Notes)
				}
			}
		})
	}
}

// TestResumeAfterMapOrder resumes a checkpoint whose partitions get other records in each run.
func TestResumeAfterMapOrder(t *testing.T) {
	f := &forked{t: t, dir: t.TempDir(), failAt: forkedIDs / 2}
	f.declare = func(f *forked, in engine.Dataset[int64]) (a, b engine.Dataset[int64]) {
		dealt := engine.Repartition(inMapOrder(in.Job(), forkedIDs/12), 12)
		return engine.Checkpoint(f.slow(dealt), "c", ""), engine.Range(in.Job(), 0, forkedIDs)
	}
	f.interrupt()
	f.resume()
}

// TestSealInheritsForks resumes a job twice. The second checkpoint is sealed in a run that takes the first one as it is,
// and the last run reads only the second. Before both is a dataset that is stored for its own total.
func TestSealInheritsForks(t *testing.T) {
	try := 0
	f := &forked{t: t, dir: t.TempDir(), random: true, broken: true}
	f.declare = func(f *forked, in engine.Dataset[int64]) (a, b engine.Dataset[int64]) {
		failsIn := func(n int, in engine.Dataset[int64]) engine.Dataset[int64] {
			return pass(in, func(int64) error {
				if try == n {
					return errBug
				}
				return nil
			})
		}
		in = engine.MapWith(in, engine.Limit(in, 1), func(id, _ int64) int64 { return id })
		first := engine.Checkpoint(f.slow(in), "c", "")
		a = failsIn(1, engine.Checkpoint(failsIn(0, first), "d", ""))
		if try == 1 { // so nothing computes the fork
			return a, a
		}
		return a, in
	}
	for ; try < 2; try++ {
		if _, err := f.run(local.Config{Partitions: 8, Resume: try > 0}); !errors.Is(err, errBug) {
			t.Fatalf("run %d: %v", try, err)
		}
	}
	if f.calls.Load() > 0 {
		t.Error("the second run has not used the first checkpoint")
	}
	f.resume()
}

// TestResumeWithSealsOfTwoRuns resumes a job whose checkpoints are complete, but were made of other records.
func TestResumeWithSealsOfTwoRuns(t *testing.T) {
	declare := func(f *forked, in engine.Dataset[int64]) (a, b engine.Dataset[int64]) {
		both := engine.Union(engine.Checkpoint(in, "c", ""), engine.Checkpoint(in, "d", ""))
		distinct := f.fail(engine.Distinct(both))
		return distinct, distinct
	}
	f := &forked{t: t, dir: t.TempDir(), declare: declare, random: true, broken: true}
	f.interrupt()
	seals, err := filepath.Glob(filepath.Join(f.dir, ".a.checkpoints", "fletch-seal.*"))
	if err != nil || len(seals) != 2 {
		t.Fatalf("seals %q: %v", seals, err)
	}
	first, err := os.ReadFile(seals[0])
	if err != nil {
		t.Fatal(err)
	}
	// Without its seal and pieces, one checkpoint is computed again. That replaces the other one too, unless the job
	// is killed before it has written that seal.
	_, id, _ := strings.Cut(filepath.Base(seals[1]), ".")
	files, _ := filepath.Glob(filepath.Join(f.dir, ".a.checkpoints", "fletch-*."+id+"*"))
	for _, name := range files {
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	f.broken = true
	if _, err := f.run(local.Config{Partitions: 8, Resume: true}); !errors.Is(err, errBug) {
		t.Fatalf("the second run: %v", err)
	}
	if err := os.WriteFile(seals[0], first, 0o600); err != nil {
		t.Fatal(err)
	}
	f.broken = false
	f.resume()
}

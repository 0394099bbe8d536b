package exec_test

import (
	"iter"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
)

// TestTicks reads the ticks of an attempt in a function that blocks. They must grow with records, groups and values, but not with
// what a function emits, as it may emit records endlessly.
func TestTicks(t *testing.T) {
	var progress *exec.Progress
	var seen []int64
	wait := func(task *engine.Task, n int64, emit func(int64)) error {
		if err := task.Do(func() error { return nil }); err != nil {
			return err
		}
		seen = append(seen, progress.Ticks.Load())
		emit(n)
		return nil
	}
	job := engine.NewJob("test")
	records := engine.Process(engine.Range(job, 0, 3), wait)
	keyed := engine.KeyBy(records, func(int64) int64 { return 0 })
	write(engine.GroupByKey(keyed, func(_ int64, ns iter.Seq[int64]) iter.Seq[int64] { return ns }))
	write(engine.Process(engine.GroupByKey(keyed, func(_ int64, ns iter.Seq[int64]) iter.Seq[int64] { return ns }), wait))
	counts := engine.Count(records)
	write(engine.Process(engine.Map(counts, func(kv engine.KV[int64, int64]) int64 { return kv.Key }), wait))
	many := make([]int64, 4*exec.VectorRows)
	emitted := engine.FlatMap(counts, func(engine.KV[int64, int64]) iter.Seq[int64] { return slices.Values(many) })
	write(engine.Process(emitted, wait))
	b := newJobRunner(t, job)
	b.partitions = 1
	// The last stage waits for the three records, and then for what is emitted for each.
	for stage, want := range []struct{ calls, ticks int }{{3, 3}, {0, 0}, {3, 3}, {3 + 3*len(many), 3 + 3}} {
		seen = nil
		err := b.run(stage, func(task *exec.Task) exec.Source {
			progress = task.Progress
			if stage == 0 {
				return b.open(task, 0, 3)
			}
			return &replay{records: b.ports[b.stages[stage].Root].partition(0)}
		})
		if ticks := slices.Compact(slices.Clone(seen)); err != nil || len(seen) != want.calls || len(ticks) != want.ticks || !slices.IsSorted(ticks) {
			t.Errorf("stage %d: %d calls have seen %d numbers of ticks, want %+v; %v", stage, len(seen), len(ticks), want, err)
		}
	}
}

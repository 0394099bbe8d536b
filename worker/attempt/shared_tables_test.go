package attempt_test

import (
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/format/textio"
	"fletch/internal/base/plan"
)

// TestWaitingAttemptKeepsTables lets an attempt wait for memory while another one makes the table of a join. Then the side input is lost.
// The waiting attempt needs only the table.
func TestWaitingAttemptKeepsTables(t *testing.T) {
	var begun func()
	job := engine.NewJob("join")
	double := func(i int64) engine.KV[int64, int64] { return engine.Pair(i, 2*i) }
	joined := engine.JoinOn(engine.Map(engine.Range(job, 0, 100), double), engine.Map(engine.Range(job, 0, 50), double),
		func(l, r *engine.KV[int64, int64]) engine.Match { return engine.Equal(&l.Key, &r.Key) },
		func(l, _ engine.KV[int64, int64]) int64 { return l.Key })
	textio.Write(engine.Map(joined, func(int64) string {
		begun()
		return "x"
	}), filepath.Join(t.TempDir(), "out"))
	b := newBench(t, job, 0)
	stage := slices.IndexFunc(b.job.Stages, func(s plan.Stage) bool { return len(s.If) > 0 && s.If[0].Small })
	decider := b.job.Stages[b.job.Stages[stage].Parents[0]]
	split := &plan.Split{Count: 50}
	if _, err := b.run("small", plan.Task{Stage: decider.ID, Split: split}); err != nil {
		t.Fatal(err)
	}
	s, stop := b.schedulerOf(coro.Config{Runners: 2})
	defer stop()
	var first, second *started
	both := make(chan struct{})
	begun = func() {
		<-both
		for !first.progress.Waits.Load() && !second.progress.Waits.Load() {
			runtime.Gosched()
		}
		if err := b.job.Shuffle.Expire(func(attempt string) bool { return attempt == "small" }); err != nil {
			t.Error(err)
		}
		begun = func() {}
	}
	first = b.start(s, "first", plan.Task{Stage: stage, Split: split}, "small")
	second = b.start(s, "second", plan.Task{Stage: stage, Index: 1, Split: split}, "small")
	close(both)
	for _, a := range []*started{first, second} {
		if r, err := b.outcome(a); err != nil || r.Parts[0].Rows != 50 {
			t.Errorf("%+v, error %v", r.Parts, err)
		}
	}
}

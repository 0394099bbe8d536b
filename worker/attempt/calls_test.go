package attempt_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/plan"
)

// TestWaitingIsProgress has the only call of a task wait for a pause and then for its answer. The agent stops attempts without ticks.
func TestWaitingIsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job, refused := engine.NewJob("waits"), false
		results, _ := engine.Call(engine.Range(job, 0, 1), func(context.Context, int64) (string, error) {
			if !refused {
				refused = true
				return "", engine.RetryAfter(errors.New("slow down"), 10*time.Second)
			}
			<-time.After(10 * time.Second)
			return "answer", nil
		}, engine.CallOptions[int64]{Concurrency: 1})
		textio.Write(results, filepath.Join(t.TempDir(), "out"))
		b := newBench(t, job, 1)
		b.job.Limits = ratelimit.NewLocal()
		if _, err := b.run("requests", plan.Task{Split: &plan.Split{Count: 1}}); err != nil {
			t.Fatal(err)
		}
		s, stop := b.scheduler()
		defer stop()
		a := b.start(s, "calls", plan.Task{Stage: 1, Hi: 1}, "requests")
		for second := range 19 {
			before := a.progress.Ticks.Load()
			if <-time.After(time.Second); a.progress.Ticks.Load() == before {
				t.Fatalf("no tick in second %d", second)
			}
		}
		if r, err := b.outcome(a); err != nil || r.Metrics.Calls.Done != 1 {
			t.Errorf("%+v, %v", r.Metrics.Calls, err)
		}
	})
}

// TestSkippedOutputTakesNoFailures has a job with a position of which an earlier try has published one output.
func TestSkippedOutputTakesNoFailures(t *testing.T) {
	for _, failures := range []bool{false, true} {
		job, dir := engine.NewJob("skips"), t.TempDir()
		results, failed := engine.Call(engine.Range(job, 0, 1), func(context.Context, int64) (string, error) {
			return "", engine.Final(errors.New("it is down"))
		}, engine.CallOptions[int64]{Concurrency: 1, MaxFailed: 1})
		textio.Write(results, filepath.Join(dir, "results"))
		published := len(job.Program()) - 1
		textio.Write(engine.Map(failed, func(f engine.Failure[int64]) string { return f.Error }), filepath.Join(dir, "failed"))
		b := newBench(t, job, 1)
		b.job.Limits, b.job.Program[0].Source.OnlyNew = ratelimit.NewLocal(), true
		if failures {
			published = len(job.Program()) - 1
		}
		b.job.Graph = &plan.Graph{Run: &plan.RunSpec{Progress: &plan.Progress{Published: []int{published}}}}
		if _, err := b.run("requests", plan.Task{Split: &plan.Split{Count: 1}}); err != nil {
			t.Fatal(err)
		}
		r, err := b.run("calls", plan.Task{Stage: 1, Hi: 1}, "requests")
		if failures && !strings.Contains(fmt.Sprint(err), "an earlier try has already written the output of the failures") {
			t.Errorf("the failures are published: %v", err)
		}
		if !failures && (err != nil || !strings.Contains(fmt.Sprintf("%+v", r), "is in neither output")) {
			t.Errorf("the results are published: %+v, %v", r, err)
		}
	}
}

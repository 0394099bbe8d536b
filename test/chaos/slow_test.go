//go:build integration

package chaos

import (
	"context"
	"sync"
	"syscall"
	"time"

	"fletch/test/harness"
)

// slow lets one worker's executors run for a tenth of the time. Its tasks get second attempts elsewhere, and the job does not wait for it.
func (j *job) slow() {
	j.t.Helper()
	before := j.started()
	j.begin(moment{0, j.random.IntN(20)})
	m := j.next()
	ctx, cancel := context.WithCancel(j.t.Context())
	var slowed sync.WaitGroup
	defer slowed.Wait()
	defer cancel()
	busy := *j.Busy(j.t) // another worker may have been suspended in an earlier storm
	slowed.Go(func() { slowDown(ctx, busy) })
	j.pass(m)
	j.Run(j.t, 0, "job", "wait", "--quiet", j.id)
	seconds := int(j.started()-before) - tasks
	if seconds <= 0 {
		j.t.Errorf("no task had a second attempt")
	}
	j.figures.faults["workers slowed"]++
	j.figures.seconds += seconds
}

// slowDown stops a worker's executors for nine tenths of the time, until ctx ends.
func slowDown(ctx context.Context, w harness.Process) {
	const period = 10 * time.Second
	for ctx.Err() == nil {
		executors := fletch.Executors(w)
		for _, pid := range executors {
			_ = syscall.Kill(pid, syscall.SIGSTOP) // it may have ended
		}
		pause(ctx, period*9/10)
		for _, pid := range executors {
			goOn(pid)
		}
		pause(ctx, period/10)
	}
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// goOn resumes a stopped process, which may have ended since.
func goOn(pid int) { _ = syscall.Kill(pid, syscall.SIGCONT) }

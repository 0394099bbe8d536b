//go:build integration

package chaos

import (
	"context"
	"fmt"
	"slices"

	"fletch/client"
	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
)

// fencing stops two workers when each has a finished attempt that the leader does not know about. It resumes them when they have been
// declared lost. Their reports are then refused, and the job has its results from other workers.
func (j *job) fencing() {
	j.t.Helper()
	arm := func() func() int {
		return j.Arm(j.t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Stop, Passage: 1})
	}
	before, fired := j.refused(), arm() // before the job begins, which might otherwise run out of tasks first
	j.begin(moment{0, j.random.IntN(50)})
	first := fired()
	defer goOn(first)
	second := arm()() // it has work at the latest when the first one is lost
	defer goOn(second)
	stopped := []int{first, second}
	m := j.next() // it holds the job until the workers are back
	for _, pid := range stopped {
		j.awaitLoss(pid)
		j.figures.faults["workers stopped"]++
	}
	for _, pid := range stopped {
		goOn(pid)
	}
	harness.Await(j.t, func() error {
		if n := j.refused() - before; int(n) < len(stopped) {
			return fmt.Errorf("%.0f late ends were refused of %d workers", n, len(stopped))
		}
		return nil
	})
	j.figures.refused += int(j.refused() - before)
	j.pass(m)
}

// awaitLoss waits until a worker is declared lost.
func (j *job) awaitLoss(pid int) {
	j.t.Helper()
	id := j.Workers[slices.IndexFunc(j.Workers, func(w harness.Process) bool { return w.PID == pid })].ID
	harness.Await(j.t, func() error {
		ctx, cancel := context.WithTimeout(j.t.Context(), harness.Timeout)
		defer cancel()
		status, err := j.client.Status(ctx)
		if err == nil && slices.ContainsFunc(status.Workers, func(w client.Worker) bool { return w.ID == id }) {
			err = fmt.Errorf("worker %s is not lost", id)
		}
		return err
	})
}

// refused returns how many ends of attempts the masters have refused.
func (j *job) refused() (n float64) {
	for _, m := range j.Masters {
		n += m.Metric(j.t, `fletch_master_attempts_ended_total{outcome="refused"}`)
	}
	return n
}

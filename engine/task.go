package engine

import (
	"context"
	"log/slog"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/lookup"
)

// Task gives a function access to the attempt that runs it. It is valid until the function returns. A job needs five
// of its methods:
//
//   - [Task.Add] adds to a counter.
//   - [Task.Logger] logs.
//   - [Task.Warn] adds a warning to the job's summary.
//   - [Task.Context] ends when the attempt is cancelled.
//   - [Task.Do] runs code that blocks, while other tasks use the core.
//
// A function also passes its Task to [Lookup.Get]. Goroutines that the function starts may use all of these. The other
// methods are for those who write a format or a connector.
type Task struct {
	task    *exec.Task
	op      *exec.Operator
	lookups []lookup.Reader // those that the function may read
}

func taskOf(t *exec.Task, op *exec.Operator) *Task { return &Task{task: t, op: op} }

// Add adds n to a counter of the job. The summary, fletch job status and the dashboard show the counters, and local.Run
// and local.CollectReport return them.
//
// No task counts twice. A finished task counts with the attempt whose result is used, so the totals of a job that has
// succeeded are exact. Any other task counts with its oldest running attempt, about a second late. So a counter of a
// running job falls when a task starts over. A job that fails or is cancelled keeps what it had counted by then, which
// includes the attempt that has failed it. Until a job has succeeded, it shows only the first 2000 names.
//
// The attempt fails if it has more than a thousand names, or if a name is longer than 256 bytes.
func (t *Task) Add(counter string, n int64) { t.task.Count(t.op, counter, n) }

// Logger returns the job's logger, which adds the names of the attempt and the operator. See docs/guide/jobs.md#logs.
func (t *Task) Logger() *slog.Logger { return t.task.Logger(t.op) }

// Warn adds a warning to the job's summary, which shows it even if the job runs quietly. Equal texts are shown once, and only those of
// attempts whose results were used. A text is cut off after 1000 bytes. An attempt keeps 10 texts of each operator and a job shows 20, so a
// text should describe a kind of record, not a single one.
func (t *Task) Warn(text string) {
	if !t.task.Sampled {
		t.task.Warnings.Add(t.op.ID, text)
	}
}

// Context ends when the attempt is cancelled. Pass it to calls that wait.
func (t *Task) Context() context.Context { return t.task.Context }

// Do runs f, which may block on a file or the network, and returns its error. Other tasks use the core meanwhile. f must not emit
// records. If the attempt is cancelled, Do returns at once, although f may still run or be about to start: what f writes to must not be used
// afterwards.
func (t *Task) Do(f func() error) error {
	if !exec.OnCoroutine() { // the caller has no core to give up
		return f()
	}
	return t.task.Do(f)
}

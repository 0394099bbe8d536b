package engine

import (
	"context"
	"log/slog"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Task gives a function access to the attempt that runs it. It is passed to functions that can fail, count or log. It is valid until the
// function returns, and only for the function's goroutine.
type Task struct {
	task    *exec.Task
	op      *exec.Operator
	lookups []lookupUse // those that the function may read
}

func taskOf(t *exec.Task, op *exec.Operator) *Task { return &Task{task: t, op: op} }

// Context ends when the attempt is cancelled. Pass it to calls that wait.
func (t *Task) Context() context.Context { return t.task.Context }

// Add adds n to a counter of the job. The summary, fletch job status and the dashboard show the counters, and local.Run
// and local.CollectReport return them.
//
// No task counts twice. A finished task counts with the attempt whose result is used, so the totals of a job that has
// succeeded are exact. Any other task counts with its oldest running attempt, about a second late. So a counter of a
// running job falls when a task starts over. A job that fails or is cancelled keeps what it had counted by then, which
// includes the attempt that has failed it. Until a job has succeeded, it shows only the first 2000 names.
//
// The attempt fails if it has more than a thousand names, or if a name is longer than 256 bytes.
func (t *Task) Add(counter string, n int64) { t.task.Count(counter, n) }

// Warn adds a warning to the job's summary, which shows it even if the job runs quietly. Equal texts are shown once, and only those of
// attempts whose results were used. A text is cut off after 1000 bytes. An attempt keeps 10 texts of each operator and a job shows 20, so a
// text should describe a kind of record, not a single one. Warn may be called from any goroutine.
func (t *Task) Warn(text string) {
	if !t.task.Sampled {
		t.task.Warnings.Add(t.op.ID, text)
	}
}

// WarnIfAll is Warn for what is worth a warning only if it holds for the whole input, of which a task sees a part. The warning is shown if
// every task of the operator calls WarnIfAll with the same topic. It consists of the operator's name and the most common text. A task that
// can't tell, for example because it has no records, passes an empty text. In the text, {topic} stands for the topic, so that many topics
// can share one text. An attempt keeps 16 KB of topics and 3 KB of different texts. Of further texts it keeps the part before the first semicolon.
func (t *Task) WarnIfAll(topic, text string) { t.vote(false, topic, text) }

// FailIfAll is like WarnIfAll, but fails the job with the text when the operator's last task ends, so nothing is
// published. A resumed job repeats the tasks that have called it, unless their checkpoint is complete.
func (t *Task) FailIfAll(topic, text string) { t.vote(true, topic, text) }

func (t *Task) vote(toFail bool, topic, text string) {
	if text != "" {
		text = t.op.String() + ": " + text
	}
	if !t.task.Sampled {
		t.task.Warnings.Vote(toFail, t.op.ID, topic, text)
	}
}

// Logger logs for the attempt and adds the operator's name.
func (t *Task) Logger() *slog.Logger { return t.task.Log.With("operator", t.op.String()) }

// Do runs f, which may block on a file or the network, and returns its error. Other tasks use the core meanwhile. f must not call the
// engine. If the attempt is cancelled, Do returns at once, although f may still run or be about to start: what f writes to must not be used
// afterwards.
func (t *Task) Do(f func() error) error { return t.task.Do(f) }

// Coroutine returns the coroutine that runs the attempt.
func (t *Task) Coroutine() *coro.Coroutine { return t.task.Coroutine }

// Allocator allocates batches within the job's memory budget.
func (t *Task) Allocator() memory.Allocator { return t.task.Memory }

// Hold reserves n bytes of the task's memory for a source's buffers, and waits until they are available. Beyond its share, the task
// borrows from the others. Hold fails if the task can never get that many, or has to start over, so the caller must return its error.
// Bytes that are still held when the task ends are released.
func (t *Task) Hold(n int64) error { return t.buffers().Hold(n) }

// TryHold reserves n bytes if they are available at once. Unlike Hold, it may be called from any goroutine, as may Drop and Alive.
func (t *Task) TryHold(n int64) bool { return t.buffers().TryHold(n) }

// Drop releases n bytes that Hold or TryHold reserved.
func (t *Task) Drop(n int64) { t.buffers().Drop(n) }

func (t *Task) buffers() exec.Buffers { return t.task.Buffers(t.op.Kind == plan.Sink) }

// Share returns how many bytes of memory the task is guaranteed, for its source, its operators and its sinks together. A source may size its
// buffers by it. It changes when other jobs begin or end, so the records must not depend on it.
func (t *Task) Share() int64 { return t.task.Share.Sure() }

// Alive reports progress in long work that yields no record. A task without progress is considered stuck.
func (t *Task) Alive() { t.task.Alive() }

// Reject asks to quarantine a record that a source can't read, given its position, its bytes and the reason. If the record is
// quarantined, the source continues without it. Otherwise the source must fail, with err if that is not nil.
func (t *Task) Reject(file string, offset int64, record []byte, why error) (quarantined bool, err error) {
	return t.task.Quarantine(file, offset, record, why)
}

// Quarantines reports whether Reject may succeed. If not, a source need not look for the end of a bad record.
func (t *Task) Quarantines() bool { return t.task.MaxFailed > 0 }

// Sampled reports whether the task reads only a sample of its source, for an estimate such as the partition bounds of a sort. The source
// may then guess where it would otherwise have to be exact.
func (t *Task) Sampled() bool { return t.task.Sampled }

// MaxLine is the length in bytes of the longest line of text that is accepted.
func (t *Task) MaxLine() int { return t.task.MaxLineBytes }

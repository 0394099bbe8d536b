package engine

import (
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// The methods of Task in this file are for sources and sinks.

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

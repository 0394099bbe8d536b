package state

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/text/truncate"
)

// Limits for a failure's text in bytes. The text is replicated, and a panic's stack can be long. Once maxLong attempts
// of a stage have failed, later failures keep only maxShortMessage bytes.
const (
	maxMessage      = 8 << 10
	maxShortMessage = 256
	maxLong         = 1000
)

// The pause before a failed task is tried again doubles with each failure, from firstPause to LongestPause.
const (
	firstPause = 100 * time.Millisecond
	// LongestPause is the longest time from a failure to Task.RetryAt.
	LongestPause = 10 * time.Second
)

// maxInterrupted is how many attempts of one task may end with their process before the job fails. If the kernel kills
// a task's process for lack of memory again and again, it is no accident.
const maxInterrupted = 20

// Fail reports a failed attempt. What follows depends on its class:
//
//   - User, Retryable and Interrupted count against the task. The job fails at the limit of the class.
//   - Cancelled and Fenced count as Retryable. If the attempt is current, nothing asked for its end, and no attempt may
//     fail forever.
//   - Permanent fails the job at once.
//   - FetchFailed does not count against the reader.
type Fail struct {
	Attempt AttemptID
	// Worker ran the attempt. The report is refused if the worker is no longer in Epoch. Both are zero in one process.
	Worker  string
	Epoch   uint64
	Class   fault.Class
	Message string
	Ending  Ending // of the job, if the failure ends it
	// Lost are the committed attempts whose output could not be read, for FetchFailed. Their tasks become pending
	// again.
	Lost []AttemptID
	// ExceededBytes is as in Failure.
	ExceededBytes int64
	// Damaged says that a stored piece could not be read, for FetchFailed.
	Damaged bool
	// Replan is for that, and for a connector's lost plan. Without one that fits, the failure counts against the task.
	Replan  Replan
	At      time.Time
	Ordered time.Time // as in Commit
	Running []Ordered // as in Cancel; only if the failure Ends the job
	// Counters are as in Cancel, and include those of this attempt; only if the failure Ends the job.
	Counters map[string]int64
}

// Ends reports whether the failure would end the job as it is now.
func (c Fail) Ends(j *Job) bool {
	t := j.task(c.Attempt)
	return c.Class != fault.FetchFailed && j.fence(t, c.Attempt) == nil && j.blame(t, &c).Status.Ended()
}

func (c Fail) apply(m *Machine) (Outcome, error) {
	return m.change(c.Attempt.Job, func(j *Job) (*Job, error) { return c.change(j, m.workers) })
}

func (c Fail) change(j *Job, ws workers) (*Job, error) {
	t := j.task(c.Attempt)
	if t != nil && t.failed(c.Attempt) != nil || j.Failure != nil && j.Failure.Attempt == c.Attempt {
		return j, nil
	}
	if c.Class == fault.FetchFailed && t != nil && c.Attempt.StageAttempt < t.StageAttempt && j.replaced(c.Lost) && j.open() == nil {
		return j, nil // the loss is known, perhaps from this very report, which restarted the reader as well
	}
	if err := cmp.Or(j.fence(t, c.Attempt), ws.fence(Holder{c.Worker, c.Epoch})); err != nil {
		return j, err
	}
	c.Message = cut(c.Message, maxMessage)
	if c.Class != fault.FetchFailed {
		return j.blame(t, &c), nil
	}
	if after := j.replan(&c, ws); after != nil {
		return after, nil
	}
	switch s := j.Stages[c.Attempt.Stage]; {
	case s.Loop != 0 && s.Root == s.Loop && slices.ContainsFunc(c.Lost, j.carries):
		return j.lostState(&c, ws), nil
	case j.blames(c.Lost, c.Attempt.Stage):
		return j.reopen(&c, ws), nil
	}
	return j.blame(t, &c), nil
}

// cut shortens a text to at most this many bytes, and marks the cut.
func cut(s string, most int) string { return truncate.Marked(s, most, " ...") }

// blames reports whether every attempt in lost wrote output that the stage reads, or read before it was replaced. If not,
// the report is wrong, and the failure counts against the reader.
func (j *Job) blames(lost []AttemptID, stage int) bool {
	for _, id := range lost {
		t := j.task(id)
		if id.Job != j.ID || t == nil || !slices.Contains(j.Stages[stage].Parents, id.Stage) {
			return false
		}
		if id.StageAttempt >= t.StageAttempt && !t.wonBy(id) {
			return false
		}
	}
	return len(lost) > 0
}

// replaced reports whether the task of every lost attempt has moved on to a later stage attempt.
func (j *Job) replaced(lost []AttemptID) bool {
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(id AttemptID) bool {
		t := j.task(id)
		return id.Job != j.ID || t == nil || id.StageAttempt >= t.StageAttempt
	})
}

// blame counts a failure against its task and fails the job at the limit.
func (j *Job) blame(t *Task, c *Fail) *Job {
	limit := 1
	switch c.Class {
	case fault.User:
		limit = j.Settings.MaxUser
	case fault.Permanent:
	case fault.Interrupted:
		limit = maxInterrupted
	default:
		c.Class, limit = fault.Retryable, j.Settings.MaxRetryable*j.Stages[t.Stage].Policy.Patience
	}
	why := Failure{Attempt: c.Attempt, Worker: c.Worker, Class: c.Class, Message: c.Message, At: c.At, ExceededBytes: c.ExceededBytes}
	why.Ending = c.Ending
	stage := *j.Stages[t.Stage]
	if stage.Failed >= maxLong {
		why.Message = cut(why.Message, maxShortMessage)
	}
	stage.Failed++
	failed := *t
	failed.Failures = append(slices.Clip(t.Failures), why)
	failed.RetryAt = c.At.Add(pause(len(failed.Failures)))
	stage.tasks = stage.tasks.set(t.Index, &failed)
	j = j.with(&stage).noteFailure(&why)
	if n := failed.countOf(c.Class); n >= limit {
		times := ""
		if n > 1 {
			times = fmt.Sprintf(" failed %d times, the last time", n)
		}
		why.Message = fmt.Sprintf("stage %d, task %d%s: %s", t.Stage, t.Index, times, c.Message)
		j = j.end(Failed, &why, c.At).keepCounters(c.Counters)
	}
	return j
}

// pause returns how long a task waits after its nth failure.
func pause(n int) time.Duration {
	p := firstPause
	for ; n > 1 && p < LongestPause; n-- {
		p *= 2
	}
	return min(p, LongestPause)
}

package state

import (
	"fmt"

	"fletch/fault"
)

// Fence returns why the attempt's outcome can't count any more, as an error of class fault.Fenced. It is nil for the
// winner, and while the attempt may still win.
func (j *Job) Fence(id AttemptID) error {
	t := j.task(id)
	if t.wonBy(id) || j.carries(id) {
		return nil
	}
	return j.fence(t, id)
}

// fence refuses an attempt whose outcome can't count any more. t is its task. Nothing but a new stage attempt replaces a winner, so all readers
// within one stage attempt see the same output of each task.
func (j *Job) fence(t *Task, id AttemptID) error {
	var why string
	switch {
	case j.Status.Ended():
		why = j.open().Error()
	case t == nil:
		why = "the job has no such task"
	case id.StageAttempt != t.StageAttempt:
		why = fmt.Sprintf("its stage attempt was replaced by %d", t.StageAttempt)
	case t.Committed:
		why = fmt.Sprintf("attempt %s has won the task", t.Winner)
	case t.failed(id) != nil:
		why = "it has failed: " + t.failed(id).Message
	case j.open() != nil:
		why = j.open().Error()
	default:
		return nil
	}
	return fault.WithClass(fault.Fenced, fmt.Errorf("attempt %s is refused: %s", id, why))
}

// HasEnded reports whether an attempt has won or failed, as far as a job that still runs remembers.
func (j *Job) HasEnded(id AttemptID) bool {
	t := j.task(id)
	return t.wonBy(id) || t != nil && t.failed(id) != nil || j.carries(id)
}

// task returns an attempt's task. It is nil if there is no such task or the job has ended.
func (j *Job) task(id AttemptID) *Task {
	if j.Status.Ended() || id.Stage < 0 || id.Stage >= len(j.Stages) || id.Task < 0 || id.Task >= j.Stages[id.Stage].Len() {
		return nil
	}
	return j.Stages[id.Stage].Task(id.Task)
}

// open returns an error if the job's tasks can't change any more: the job has ended or its commit is decided.
func (j *Job) open() error {
	switch {
	case j.Status.Ended():
		return fault.WithClass(fault.Fenced, fmt.Errorf("job %s has ended: %s", j.ID, j.Status))
	case j.Decided:
		return fault.WithClass(fault.Fenced, fmt.Errorf("the commit of job %s is decided", j.ID))
	}
	return nil
}

package state

import (
	"strings"

	"fletch/fault"
)

// The machine refuses Cancel and Expire once a commit is decided, and masters of all versions must agree on that. But the owner may know that
// every try of the commit has rolled back. It then ends the job with Abort.

// rolledBack ends the message of such a cancellation. The class alone would not identify it: a commit that was stopped in doubt has it too.
const rolledBack = ": its commit was rolled back, and nothing is published"

// AfterRollback returns the command that cancels a job whose commit is decided, has published nothing, and is not being tried.
func (c Cancel) AfterRollback() Abort {
	return Abort{Job: c.Job, Class: fault.Cancelled, Message: cut(c.Reason, maxMessage/2) + rolledBack, At: c.At}
}

// Shown returns the status that users see. It differs from Status only after Cancel.AfterRollback.
func (j *Job) Shown() Status {
	if f := j.Failure; j.Decided && f != nil && f.Class == fault.Cancelled && strings.HasSuffix(f.Message, rolledBack) {
		return Cancelled
	}
	return j.Status
}

package state

import "fletch/fault"

// The machine refuses Cancel and Expire once a commit is decided, and masters of all versions must agree on that. But the owner may know that
// every try of the commit has rolled back. It then ends the job with Abort.

// AfterRollback returns the command that cancels a job whose commit is decided, has published nothing, and is not being tried.
func (c Cancel) AfterRollback() Abort {
	message := cut(c.Reason, maxMessage/2) + ": its commit was rolled back, and nothing is published"
	return Abort{Job: c.Job, Class: fault.Cancelled, Message: message, Ending: RolledBack, At: c.At}
}

// Shown returns the status that users see. It differs from Status only after Cancel.AfterRollback.
func (j *Job) Shown() Status {
	if j.Decided && j.Failure != nil && j.Failure.Ending == RolledBack {
		return Cancelled
	}
	return j.Status
}

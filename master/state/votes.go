package state

import (
	"fletch/fault"
	"fletch/internal/diag/vote"
)

// countVotes fails the job if a stage is complete, and all its tasks have found the same fault in their parts of the
// input, such as a field that no record has.
func (j *Job) countVotes(c *Commit) *Job {
	s := j.Stages[c.Attempt.Stage]
	if j.Status.Ended() || !s.Complete() {
		return j
	}
	if message := vote.Failure(s.addCounters(nil), s.Len()); message != "" {
		return j.failAt(c, fault.User, cut(message, maxMessage))
	}
	return j
}

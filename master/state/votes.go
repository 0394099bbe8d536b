package state

import (
	"maps"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/diag/vote"
)

// countVotes fails the job if a stage is complete, and all its tasks have found the same fault in their parts of the
// input, such as a field that no record has.
func (j *Job) countVotes(c *Commit) *Job {
	s := j.Stages[c.Attempt.Stage]
	if j.Status.Ended() || !s.Complete() {
		return j
	}
	texts := vote.Unanimous(s.addTallies(nil), tally.VoteToFail, func(int) int { return s.Len() })
	if len(texts) == 0 {
		return j
	}
	return j.failAt(c, fault.User, cut(strings.Join(slices.Sorted(maps.Keys(texts)), "\n"), maxMessage))
}

package state

import (
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// A job's functions may range over maps, draw random numbers or read the clock, so a task of any stage may write other
// records when it runs again. Its checksums show that. The readers then restart as those of an order-dependent stage
// do, but only when the task has committed again. Until then their stages are not runnable, and the attempts that still
// run can only have read the earlier winner.

// restartIfChanged follows the commit of a task, which was t before. If readers have read other records of it, they
// restart.
func (j *Job) restartIfChanged(t *Task, c *Commit, ws workers) *Job {
	if j.Status.Ended() {
		return j
	}
	var text string
	switch _, differs := t.Checksums.Conflict(c.Result.Checksums); {
	case differs:
		text = "stage %d, task %d gave other records, or another order, when it ran again"
	case len(t.Checksums) > 0 && slices.ContainsFunc(slices.Concat(t.Checksums, c.Result.Checksums), isUnhashed):
		text = "stage %d, task %d ran again, and may have given other records"
	default:
		return j
	}
	why := Failure{Attempt: c.Attempt, Worker: c.Worker, At: c.At, Message: fmt.Sprintf(text, t.Stage, t.Index)}
	l := newLoss(j, ws, why)
	l.restartReaders(t.Stage)
	l.restoreInvariants(len(j.Stages) - 1)
	l.forgetChecksums(t.Stage)
	if l.reopened == 0 {
		return l.job.note(c.At, "the stages downstream start over: "+why.Message)
	}
	return l.withEvent()
}

// comparePasses follows the commit of a task. If that completes a pass, and an earlier one has computed other records
// from the same input, the job fails. Most jobs store such records instead of computing them twice.
func (j *Job) comparePasses(c *Commit) *Job {
	s := j.Stages[c.Attempt.Stage]
	if s.Pass == 0 || !s.Complete() || j.Status.Ended() {
		return j
	}
	for _, o := range j.Stages {
		isEarlier := o.Root == s.Root && o.Pass < s.Pass && !o.Sampled
		if !isEarlier || !o.Complete() || j.quarantinedAfter(o) {
			continue
		}
		shared := plan.SharedNodes(j.Executed(), s.ID, o.ID)
		isShared := func(d plan.Dataset) bool { return d.Fork && slices.Contains(shared, d.Node) }
		if d, differs := s.allChecksums().Only(isShared).Conflict(o.allChecksums()); differs {
			const text = "%s gave other records the second time. It runs twice because of --max-failed-records, or a " +
				"field with the tag fletch:\"-\": put engine.Repartition after the function that is not deterministic"
			fork := &j.Graph.Nodes[d.Node] //nolint:forbidigo // it is only named
			return j.failAt(c, fault.Permanent, fmt.Sprintf(text, fork))
		}
	}
	return j
}

// quarantinedAfter reports whether a later pass has left out records that a stage has read.
func (j *Job) quarantinedAfter(s *Stage) bool {
	return slices.ContainsFunc(j.Quarantined, func(q *Quarantined) bool {
		by := j.Stages[q.Stage]
		return by.Root == s.Root && by.Pass > s.Pass
	})
}

// allChecksums combines the checksums of the stage's tasks.
func (s *Stage) allChecksums() (all plan.Checksums) {
	for t := range s.Tasks() {
		all = all.Then(t.Checksums)
	}
	return all
}

// isUnhashed reports whether an attempt has written to an exchange without hashing the rows, as in one process.
func isUnhashed(s plan.Summed) bool { return !s.Fork && !s.Known() }

// forgetChecksums follows the restart of a stage's readers. They can't start before its pending tasks have committed,
// so what these have written earlier does not matter any more.
func (l *loss) forgetChecksums(stage int) {
	if l.job.Status.Ended() {
		return
	}
	s := l.job.Stages[stage]
	for t := s.NextPending(0); t != nil; t = s.NextPending(t.Index + 1) {
		if t.Checksums != nil {
			unread := *t
			unread.Checksums = nil
			l.replace(t, &unread)
		}
	}
}

// sumChecksums returns the checksums of all that a complete stage has computed. Only checkpoints need them.
func (j *Job) sumChecksums(s *Stage) plan.Checksums {
	if j.Graph.Earlier == nil || !s.Complete() {
		return nil
	}
	return s.allChecksums()
}

// checksumsOf returns the checksums of what some complete stages have computed, or taken from a sealed checkpoint.
func (j *Job) checksumsOf(stages []int) plan.Checksums {
	type rooted struct{ root, fork int }
	var computed, sealed plan.Checksums
	seen := map[rooted]bool{} // each pass over a root has the same records
	for _, id := range stages {
		s := j.Stages[id]
		if s.Seals && s.Reuse.Stored {
			sealed = sealed.Or(plan.SealedChecksums(plan.Reordered(j.Graph, j.Executed()), s.Root))
		}
		computed = computed.Then(s.checksums.Only(func(d plan.Dataset) bool {
			if !d.Fork {
				return true
			}
			first := !seen[rooted{s.Root, d.Node}]
			seen[rooted{s.Root, d.Node}] = true
			return first
		}))
	}
	return computed.Or(sealed)
}

// inputChecksums returns the checksums of the exchanges that a runnable stage reads.
func (j *Job) inputChecksums(s *Stage) plan.Checksums {
	reads := s.Reads()
	return j.checksumsOf(s.Parents).Only(func(d plan.Dataset) bool { return !d.Fork && slices.Contains(reads, d.Node) })
}

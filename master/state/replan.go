package state

import (
	"fmt"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Two failures show that what a job was planned for is gone: a connector has lost its plan, or a stored piece is damaged. The leader holds such a
// failure back, plans again, and proposes it with the result. It does not count against its task.
//
// Invariants:
//
//  1. Planning again gives the failed attempt's task a new stage attempt, and so every task that could report the same. So one loss is handled
//     once, however many attempts report it, and however often the command is proposed.
//  2. It also gives one to every task that may have read what is gone, directly or not. So old and new input are never mixed.
//  3. The stages stay, because executors have loaded them.
//
// The leader has planned from an earlier snapshot. That is still right, because only planning again changes what it depends on, and by 1 this
// would have fenced the attempt.

// Replan is the result of planning again. At most one field is set. It must not change any more.
type Replan struct {
	Splits []plan.Split // of the connector that the attempt has read, one for each task
	Plan   *plan.Plan   // with what can still be reused; its other fields don't count
}

// MaxReplans is how often the sources of a job may be planned again.
const MaxReplans = 10

// replan applies the new plan of a failure. It returns nil if there is none that fits.
func (j *Job) replan(c *Fail, ws workers) *Job {
	s, p := j.Stages[c.Attempt.Stage], c.Replan.Plan
	switch {
	case s.Connector != "" && len(c.Replan.Splits) == s.Len():
		return j.replaceSplits(s, c.Replan.Splits, Failure{Message: c.Message, At: c.At}, ws)
	case !c.Damaged || j.Graph.Earlier == nil:
	case p != nil && len(p.Stages) == len(j.Stages) && p.Check(j.Graph) == nil:
		return j.startOver(c, p)
	}
	return nil
}

// replaceSplits gives new splits to the connector that a stage reads. Only the tasks that depend on it restart.
func (j *Job) replaceSplits(reader *Stage, splits []plan.Split, why Failure, ws workers) *Job {
	if why.Class = fault.Permanent; j.Replans == MaxReplans {
		why.Message = fmt.Sprintf("the job's sources were planned again %d times, and once more: %s", MaxReplans, why.Message)
		return j.end(Failed, &why, why.At)
	}
	after := *j
	after.Replans++
	after.splits = maps.Clone(j.splits)
	after.splits[reader.Root] = splits
	l := newLoss(&after, ws, why)
	for _, s := range j.Stages {
		if s.Root == reader.Root && !l.job.Status.Ended() {
			l.restart(s.ID)
			l.job = l.job.resplit(s.ID)
			l.restartReaders(s.ID)
		}
	}
	l.restoreInvariants(len(j.Stages) - 1)
	return l.job.note(why.At, fmt.Sprintf("%s is planned again, and read from its beginning: %s", reader.Connector, why.Message))
}

// resplit gives the tasks of a source's stage, none of which is committed, the job's current splits.
func (j *Job) resplit(id int) *Job {
	was := j.Stages[id]
	if was.Len() == 0 {
		return j
	}
	stage := *was
	stage.tasks = newTree(was.Len(), func(i int) *Task {
		t := *was.Task(i)
		t.Split = &j.splits[was.Root][i]
		return &t
	})
	return j.with(&stage)
}

// DamagedAfter returns Job.Damaged as it will be if an attempt of the stage finds a piece damaged.
func (j *Job) DamagedAfter(stage int) []int {
	if s := j.Stages[stage]; s.Reuse.Stored {
		return append(slices.Clip(j.Damaged), s.Root)
	}
	return j.Damaged
}

// startOver handles an attempt's report that a piece is damaged. All stages are planned again, including those that were skipped for the
// piece's checkpoint. That is simple and rare, and costs little: the tasks that write checkpoints take the pieces that are intact.
func (j *Job) startOver(c *Fail, p *plan.Plan) *Job {
	after := *j
	after.Resets++
	after.Damaged, after.Notes = j.DamagedAfter(c.Attempt.Stage), p.Notes
	if times := after.Resets - len(after.Damaged); times >= j.Settings.MaxLost {
		message := fmt.Sprintf("what the job has stored in %s was lost %d times: all workers must see that directory, and no other job may use it; the last time: %s",
			j.Graph.Checkpoints.Dir, times, c.Message)
		return j.end(Failed, &Failure{Attempt: c.Attempt, Worker: c.Worker, Class: fault.FetchFailed, Message: message, At: c.At}, c.At)
	}
	after.Quarantined = nil
	after.unplan(func(*Stage) bool { return true }, c.At)
	for i, s := range after.Stages {
		s.Reuse, s.Policy.Needs = p.Stages[i].Reuse, p.Stages[i].Policy.Needs
	}
	after.begin(j.LoopSpecs())
	return after.note(c.At, "the job starts over, and keeps the intact pieces of its checkpoints: "+c.Message)
}

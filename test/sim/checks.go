package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// The invariants, as the package's documentation numbers them.
const (
	oneWinner = iota + 1
	jobKept
	rightAnswer
	neededAgain
	epochStands
	readStands
	slotsKept
	nothingInVain
	fewSeconds
	noFault
	sameState
	allEnd
	journalComplete
	limitsKept
	pausesKept
	callsAtOnce
	callsOnce
	stepsAllowed
	concurrencyKept
	roundsBounded
	handedOver
	needsMet
	sharesKept
)

// checks compares what happens with the invariants.
type checks struct {
	world   *world
	winners map[stageAttempt]state.AttemptID
	// lastWinners has the output of each task's latest winner, by taskOf.
	lastWinners map[stageAttempt]*written
}

// stageAttempt is a task within one of its stage's attempts.
type stageAttempt struct {
	job                string
	stage, task, again int
}

func stageAttemptOf(id state.AttemptID) stageAttempt {
	return stageAttempt{id.Job, id.Stage, id.Task, id.StageAttempt}
}

// hasLeft is the reason for declaring a worker lost that nothing needs any more.
const hasLeft = "it has left"

// applied examines what a command has changed. Before has the jobs as they were before it.
func (c *checks) applied(command state.Command, before []*state.Job) {
	if lose, isLose := command.(state.Lose); isLose && lose.Reason == hasLeft {
		c.letGo(lose)
	}
	if replacesSplits(command) {
		c.world.stats.Replans++
	}
	if fail, isFail := command.(state.Fail); isFail {
		c.world.attemptChecker.decided(fail.Attempt)
	}
	for _, was := range before {
		if j := c.world.raft.truth.Job(was.ID); j != was {
			c.changed(command, was, j)
			c.noteWinner(command, j)
		}
	}
}

// proposed checks that a leader lets no worker go whose blocks are needed, as far as it knows. Another loss may make them needed before the
// command is applied.
func (c *checks) proposed(command state.Command, known *state.Machine) {
	lose, isLose := command.(state.Lose)
	if !isLose || lose.Reason != hasLeft {
		return
	}
	for _, j := range known.Active() {
		for _, s := range j.Stages {
			for t := range s.Tasks() {
				if t.Committed && t.Holder == (state.Holder{Worker: lose.Worker, Epoch: lose.Epoch}) && c.needed(j, s.ID) {
					c.world.violated(noFault, "%s was let go, and %s has to run again", lose.Worker, t.Winner)
				}
			}
		}
	}
}

// letGo checks that a released worker does nothing that counts.
func (c *checks) letGo(lose state.Lose) {
	a := c.world.byName[lose.Worker].agent
	if a == nil || a.epoch != lose.Epoch {
		return
	}
	for _, t := range a.attempts {
		if j := c.world.raft.truth.Job(t.id.Job); j.Fence(t.id) == nil {
			c.world.violated(noFault, "%s was let go, and runs %s", a.id, t.name)
		}
	}
}

// changed compares two snapshots of a job.
func (c *checks) changed(command state.Command, was, j *state.Job) {
	if j.Status.Ended() {
		c.ended(j)
		return
	}
	if j.Decided && !was.Decided {
		c.oneExecution(j)
	}
	c.world.stats.Moves += j.Moves - was.Moves
	lost := c.loops(command, was, j)
	back := lost
	for i, before := range was.Stages {
		s := j.Stages[i]
		if s.FirstAttempt != before.FirstAttempt {
			if commit, isCommit := command.(state.Commit); isCommit && commit.Attempt.Stage == i { // it has completed a round
				c.won(was, &state.Task{Winner: commit.Attempt})
			}
			continue
		}
		if s == before || before.Len() == 0 {
			continue
		}
		for t := range s.Changed(before) {
			old := before.Task(t.Index)
			switch {
			case t.Committed && t.Winner != old.Winner:
				c.won(j, t)
			case old.Committed && !t.Committed:
				lost = true
				c.world.stats.Reruns++
				c.keptWork(command, j, old.Winner)
				if !back { // otherwise it may have read the result of a loop
					c.lost(command, j, old)
				}
			}
			if len(t.Failures) > len(old.Failures) {
				c.failed(command, t.Failures[len(t.Failures)-1])
			}
		}
	}
	if lost {
		c.reads(j)
	}
}

// won checks a commit.
func (c *checks) won(j *state.Job, t *state.Task) {
	w, id := c.world, stageAttemptOf(t.Winner)
	w.progress = w.now
	if other, won := c.winners[id]; won && other != t.Winner {
		w.violated(oneWinner, "%s has won, and %s before it", t.Winner, other)
	}
	c.winners[id] = t.Winner
	wrote := w.written[t.Winner.String()]
	if wrote == nil {
		w.violated(rightAnswer, "%s has won, and has written nothing", t.Winner)
		return
	}
	if wrote.flaw != "" {
		w.violated(readStands, "%s has won, though %s", t.Winner, wrote.flaw)
	}
	if of, _ := w.raft.truth.Worker(wrote.worker); of.Epoch != wrote.epoch || of.Incarnation != wrote.incarnation {
		w.violated(epochStands, "%s has won: it was ordered from %s in epoch %d, which is %s in %d", t.Winner, wrote.incarnation, wrote.epoch, of.Incarnation, of.Epoch)
	}
	c.stands(j, t)
}

// reads checks what the committed tasks of a job have read.
func (c *checks) reads(j *state.Job) {
	for _, s := range j.Stages {
		for t := range s.Tasks() {
			if t.Committed {
				c.stands(j, t)
			}
		}
	}
}

// stands checks that what a committed task has read from order-dependent stages is still their valid output.
func (c *checks) stands(j *state.Job, t *state.Task) {
	wrote := c.world.written[t.Winner.String()]
	if wrote.reads == nil {
		return
	}
	for _, x := range wrote.reads.choices {
		if !hasWon(j, x) {
			c.world.violated(readStands, "%s has won, and has read of %s, which counts no more", t.Winner, x.name)
		}
	}
}

// hasWon reports whether an attempt is the winner of its task.
func hasWon(j *state.Job, x *written) bool {
	s := j.Stages[x.id.Stage]
	return x.id.Task < s.Len() && s.Task(x.id.Task).Winner == x.id
}

// lost checks that a committed task became pending again for a reason: its blocks are gone and needed, or it has read something that can't
// be made again in the same way.
func (c *checks) lost(command state.Command, j *state.Job, t *state.Task) {
	w := c.world
	if fail, isFail := command.(state.Fail); isFail && slices.Contains(fail.Lost, t.Winner) {
		return
	}
	if replacesSplits(command) && dependsOn(j, t.Stage, sourceOf(command, j)) {
		return
	}
	if _, isCommit := command.(state.Commit); isCommit && j.Settings.MaxFailedRecords > 0 && !j.Stages[t.Stage].MakesCalls(j.Graph) {
		return // it has read a record that a later stage has quarantined
	}
	if stage, changes := c.changesRecords(command, j); changes && follows(j, t.Stage, stage) {
		w.stats.Changes++
		return
	}
	of, _ := w.raft.truth.Worker(t.Holder.Worker)
	if of.Epoch != t.Holder.Epoch && c.needed(j, t.Stage) {
		return
	}
	if r := w.written[t.Winner.String()].reads; r != nil {
		for _, x := range r.choices {
			if !hasWon(j, x) {
				return
			}
		}
	}
	s := j.Stages[t.Stage]
	// A stage restarts as a whole, also the tasks that have not used its key filter, or have read only other pieces of a checkpoint.
	partial := s.Filter != nil && !t.FiltersJoin || j.Graph.Nodes[s.Root].Checkpoint != nil
	if partial && slices.ContainsFunc(s.Parents, func(p int) bool { return !j.Stages[p].Complete() }) {
		return
	}
	w.violated(neededAgain, "%T has %s run again, whose output is there, or not needed", command, t.Winner)
}

// follows reports whether a stage waits for another one, directly or not.
func follows(j *state.Job, stage, other int) bool {
	return slices.ContainsFunc(j.Stages[stage].Parents, func(p int) bool { return p == other || follows(j, p, other) })
}

// dependsOn reports whether a stage reads a source, directly or not.
func dependsOn(j *state.Job, stage, source int) bool {
	s := j.Stages[stage]
	return s.Root == source || slices.ContainsFunc(s.Parents, func(p int) bool { return dependsOn(j, p, source) })
}

// needed reports whether a stage has blocks that may be read, and incomplete readers.
func (c *checks) needed(j *state.Job, stage int) bool {
	isRead := func(out int) bool {
		n := &j.Graph.Nodes[out]
		_, isDone := c.world.job(j.ID).converges[out]
		begun := slices.ContainsFunc(j.Loops, func(l *state.Loop) bool { return l.Head == out && l.Current.Round > 0 })
		return n.Kind == plan.Exchange && n.Checkpoint == nil && !isDone && !begun &&
			slices.ContainsFunc(j.Stages, func(s *state.Stage) bool { return slices.Contains(s.Stage.Reads(j.Graph), out) && !s.Complete() })
	}
	if g := j.Graph; g.HasLoops() || g.HasCheckpoints() {
		return slices.ContainsFunc(j.Stages[stage].Outputs, isRead)
	}
	return slices.ContainsFunc(j.Stages, func(s *state.Stage) bool { return slices.Contains(s.Parents, stage) && !s.Complete() })
}

// failed checks that a failure which counts against a task was the task's own, and from a valid epoch.
func (c *checks) failed(command state.Command, f state.Failure) {
	w := c.world
	if !w.plannedFailures.meant[f.Attempt.String()] {
		w.violated(noFault, "%s counts as failed on %s, which nothing was wrong with: %s: %s", f.Attempt, f.Worker, f.Class, f.Message)
	}
	if fail, isFail := command.(state.Fail); isFail {
		if of, _ := w.raft.truth.Worker(f.Worker); of.Epoch != fail.Epoch {
			w.violated(epochStands, "%s counts as failed on %s in epoch %d, which is in %d", f.Attempt, f.Worker, fail.Epoch, of.Epoch)
		}
	}
}

// ended checks a job that has ended.
func (c *checks) ended(j *state.Job) {
	w := c.world
	own := w.job(j.ID)
	own.ended = true
	w.open--
	w.progress = w.now
	w.stats.Ended[j.Status]++
	w.happened("check", j.Status.String(), j.ID)
	withdrawn := j.Decided && j.Status == state.Failed
	if withdrawn {
		w.stats.Withdrawn++
	}
	warned := withdrawn && j.Shown() == state.Failed && strings.Contains(j.Failure.Message, mayBePublished)
	own.silent = withdrawn && !warned
	switch {
	case j.Shown() == state.Failed && !own.late() && (!warned || !own.cancelled):
		w.violated(noFault, "job %s has failed: %v", j.ID, j.Err())
	case j.Shown() == state.Cancelled && !own.cancelled:
		w.violated(jobKept, "job %s was cancelled by nobody", j.ID)
	}
	quarantined := own.answer.quarantined // it is in the first output
	for i := range j.Graph.Nodes {
		if own.graph.Nodes[i].Sink == nil {
			continue
		}
		o := own.output(i)
		want := own.answer.nodes[i]
		switch {
		case j.Status != state.Succeeded && o.times > 0 && !warned:
			w.violated(rightAnswer, "job %s has %s, and an output", j.ID, j.Status)
		case j.Status == state.Succeeded && o.times != 1:
			w.violated(rightAnswer, "sink %d of job %s was published %d times", i, j.ID, o.times)
		case j.Status == state.Succeeded && o.content != want:
			w.violated(rightAnswer, "sink %d of job %s has %d records (%x), not %d (%x)", i, j.ID, o.content.count, o.content.sum, want.count, want.sum)
		case j.Status == state.Succeeded && o.quarantined != quarantined:
			w.violated(rightAnswer, "sink %d of job %s was published with %d records quarantined, not %d", i, j.ID, o.quarantined.count, quarantined.count)
		}
		quarantined = content{}
	}
}

// left says what is left of ended jobs. It is empty if nothing is.
func (c *checks) left() (left string) {
	w := c.world
	for _, o := range w.workers {
		if a := o.agent; a != nil && !a.process.stopped && !o.host.mute {
			switch {
			case len(a.attempts) > 0:
				left = cmp.Or(left, fmt.Sprintf("%s runs %s", a.id, a.attempts[0].name))
			case len(a.steps) > 0:
				left = cmp.Or(left, fmt.Sprintf("%s performs %s", a.id, a.steps[0].name))
			case len(a.outcomes) > 0:
				left = cmp.Or(left, fmt.Sprintf("%s reports %s", a.id, a.outcomes[0].ended.GetAttempt()))
			case len(a.jobs) > 0 || len(a.held) > 0:
				left = cmp.Or(left, fmt.Sprintf("%s keeps %d jobs and %d outputs", a.id, len(a.jobs), len(a.held)))
			}
		}
	}
	if jobs := w.raft.truth.Leftovers(); len(jobs) > 0 {
		left = cmp.Or(left, fmt.Sprintf("job %s is not cleaned up", jobs[0].ID))
	}
	for _, j := range w.jobs {
		for i := range j.graph.Nodes {
			if o := w.storage.outputs[outputID(j.id, i)]; o != nil && !o.late && (o.staged || len(o.parts) > 0) {
				left = cmp.Or(left, fmt.Sprintf("sink %d of job %s has %d parts that nobody will publish", i, j.id, len(o.parts)))
			}
		}
	}
	return left
}

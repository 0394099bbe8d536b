package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
)

// The stages of a loop hold the tasks of one round. When the round is complete, its winners' blocks become the loop's state, and the stages
// are planned again, with later stage attempts that fence the old ones. So the size of a job does not depend on its rounds.
//
// A task of the current round that is lost runs again as any other. The state can't be made again, because the round that made it is gone. If
// it is lost, the loop goes back to the last state that was also saved as pieces, or to its beginning.

// saveAfter is how long a loop runs before it saves its state, even if plan.Checkpoints.SaveEvery rounds have not passed.
const saveAfter = 30 * time.Second

// Loop is a snapshot of one loop.
type Loop struct {
	plan.LoopSpec
	Current LoopState // what the current round reads
	Saved   LoopState // what the loop goes back to; it has no blocks
	Saves   bool      // the current round saves the state that it makes
	SavedAt time.Time
	// Rollbacks is how often the loop has gone back since it has last saved its state.
	Rollbacks int
	// CutOff are the workers that its tasks avoid until then, because they could not read the state of another worker.
	CutOff []string
	// Written is what the current round has written, by exchange and partition.
	Written map[int][]int64
	// Converged says that no task of the last complete round has asked for another one.
	Converged bool
}

// LoopState is the state of a loop between two rounds. The zero value stands for the initial records.
type LoopState struct {
	Round        int // the number of rounds that have made it
	FirstAttempt int // Stage.FirstAttempt of the last of them
	Blocks       []Producer
	Pieces       []plan.Part      // in the order of their partitions
	Bytes        []int64          // by partition
	Counters     map[string]int64 // of those rounds
	Tallies      tally.Counts     // likewise
}

// LoopSpecs returns the loops as they were planned.
func (j *Job) LoopSpecs() (specs []plan.LoopSpec) {
	for _, l := range j.Loops {
		specs = append(specs, l.LoopSpec)
	}
	return specs
}

func (j *Job) saveEvery() int {
	if j.Graph.Checkpoints == nil {
		return 0
	}
	return j.Graph.Checkpoints.SaveEvery
}

// loop returns the loop that has a node as its head or as an end, or nil.
func (j *Job) loop(node int) *Loop {
	for _, l := range j.Loops {
		if node == l.Head || node == l.Next || node == l.Done {
			return l
		}
	}
	return nil
}

// withLoop returns the job with one loop replaced.
func (j *Job) withLoop(l *Loop) *Job {
	after := *j
	after.Loops = slices.Clone(j.Loops)
	after.Loops[slices.Index(j.Loops, j.loop(l.Head))] = l
	return &after
}

// writers returns the stages that write an exchange, in their order.
func (j *Job) writers(node int) (stages []*Stage) {
	for _, id := range j.exchanges[j.exchange(node)].writers {
		stages = append(stages, j.Stages[id])
	}
	return stages
}

// Ended reports whether the last round of a loop is complete.
func (j *Job) Ended(l *Loop) bool {
	return !slices.ContainsFunc(slices.Concat(j.writers(l.Next), j.writers(l.Done)), func(s *Stage) bool { return !s.Complete() })
}

// carries reports whether the blocks of an attempt are the state of a loop.
func (j *Job) carries(id AttemptID) bool {
	if j.Status.Ended() || id.Stage < 0 || id.Stage >= len(j.Stages) || j.Stages[id.Stage].Loop == 0 {
		return false
	}
	return slices.ContainsFunc(j.loop(j.Stages[id.Stage].Loop).Current.Blocks, func(p Producer) bool { return p.Attempt == id })
}

// nextRounds begins the next round of each loop whose round is complete, unless that was the last one.
func (j *Job) nextRounds(ws workers, at time.Time) *Job {
	for i := 0; i < len(j.Loops) && !j.Status.Ended(); i++ {
		l := *j.Loops[i]
		if !j.Ended(&l) {
			continue
		}
		l.Converged = true
		for _, s := range j.writers(l.Done) {
			for t := range s.Tasks() {
				l.Converged = l.Converged && !t.Continues
			}
		}
		if l.Converged || l.Current.Round+1 == l.Rounds {
			j = j.withLoop(&l)
			continue
		}
		l.Current = j.stateAfter(&l)
		if l.Saves {
			l.Saved, l.SavedAt, l.Rollbacks, l.CutOff = l.Current, at, 0, nil
			l.Saved.Blocks, l.Current.Pieces = nil, nil
		}
		// The round may need blocks of other stages that were given up while no stage read them.
		why := Failure{Message: "the next round of a loop needs blocks of a lost worker", At: at}
		j = j.beginRound(&l, at).reopenGone(ws, why, Incident{})
	}
	return j
}

// stateAfter returns the state that a complete round has made.
func (j *Job) stateAfter(l *Loop) LoopState {
	state := LoopState{Round: l.Current.Round + 1, Bytes: l.Written[l.Next], Counters: maps.Clone(l.Current.Counters)}
	state.Tallies = maps.Clone(l.Current.Tallies)
	for _, s := range j.writers(l.Next) {
		state.FirstAttempt = s.FirstAttempt
		for t := range s.Tasks() {
			state.Blocks = append(state.Blocks, Producer{t.Winner, t.Holder})
			for _, p := range t.Parts {
				p.Partition %= len(state.Bytes)
				state.Pieces = append(state.Pieces, p)
			}
		}
	}
	slices.SortStableFunc(state.Pieces, func(a, b plan.Part) int { return cmp.Compare(a.Partition, b.Partition) })
	for _, s := range j.Stages {
		if s.Loop == l.Head {
			state.Counters = s.addCounters(state.Counters)
			state.Tallies = s.addTallies(state.Tallies)
		}
	}
	return state
}

// beginRound returns the job with the loop l, whose stages have yet to be planned.
func (j *Job) beginRound(l *Loop, at time.Time) *Job {
	every := j.saveEvery()
	l.Saves = every > 0 && (l.Current.Round+1-l.Saved.Round >= every || at.Sub(l.SavedAt) >= saveAfter)
	l.Written, l.Converged = nil, false
	after := j.withLoop(l)
	after.unplan(func(s *Stage) bool { return s.Loop == l.Head }, at)
	after.NextAction = after.nextAction()
	return after
}

// unplan removes the tasks of some stages of a new snapshot. Their next tasks get a stage attempt that none of them has had.
func (j *Job) unplan(chosen func(*Stage) bool, at time.Time) {
	first := 0
	for _, s := range j.Stages {
		if !chosen(s) {
			continue
		}
		first = max(first, s.FirstAttempt+1)
		for t := range s.Tasks() {
			first = max(first, t.StageAttempt+1)
		}
	}
	j.Stages = slices.Clone(j.Stages)
	for i, s := range j.Stages {
		if chosen(s) {
			j.Stages[i] = &Stage{
				Spec: s.Spec, FirstAttempt: first, Failed: s.Failed, Metrics: s.Metrics,
				EarlierTasks: s.EarlierTasks + s.Committed, EarlierTime: s.EarlierTime,
			}
			if s.Len() > 0 {
				j.Stages[i].EarlierTime += max(cmp.Or(s.Finished, at).Sub(s.Started), 0)
			}
		}
	}
}

// FirstAttempts returns the sum of Stage.FirstAttempt, which identifies the rounds that the job's loops are in.
// It rises whenever a stage has to be planned again.
func (j *Job) FirstAttempts() (sum int64) {
	for _, s := range j.Stages {
		sum += int64(s.FirstAttempt)
	}
	return sum
}

// lostState handles an attempt's report that it could not read the state of its loop.
func (j *Job) lostState(c *Fail, ws workers) *Job {
	loop := *j.loop(j.Stages[c.Attempt.Stage].Loop)
	// The first report usually comes before its cause, a dead worker, is known.
	if loop.Rollbacks > 0 && c.Worker != "" && !slices.Contains(loop.CutOff, c.Worker) {
		loop.CutOff = append(slices.Clip(loop.CutOff), c.Worker)
	}
	l := newLoss(j, ws, Failure{Attempt: c.Attempt, Worker: c.Worker, Message: c.Message, At: c.At})
	l.rollBack(&loop, loop.Saved)
	l.restoreInvariants(len(j.Stages) - 1)
	return l.withEvent()
}

// rollBackIfGone makes a loop go back if the stage has yet to read its state, and no worker holds all of that. It reports whether it did.
func (l *loss) rollBackIfGone(stage int) bool {
	s := l.job.Stages[stage]
	if s.Loop == 0 || s.Root != s.Loop || s.Complete() || l.job.Status.Ended() {
		return false
	}
	loop := l.job.loop(s.Loop)
	if !slices.ContainsFunc(loop.Current.Blocks, func(p Producer) bool { return !l.workers.hold(p.Holder) }) {
		return false
	}
	l.rollBack(loop, loop.Saved)
	return true
}

// rollBack makes a loop continue from an earlier state. Whatever has read its result restarts, because the result may differ the second time.
func (l *loss) rollBack(from *Loop, to LoopState) {
	loop := *from
	loop.Current, loop.Saved = to, to
	loop.Rollbacks++
	text := fmt.Sprintf("%s goes back from round %d to round %d: %s", loop.Name, from.Current.Round+1, to.Round+1, l.why.Message)
	incident := Incident{Kind: LoopRolledBack, Worker: l.incident.Worker, Drained: l.incident.Drained}
	l.job = l.job.beginRound(&loop, l.why.At).noteIncident(l.why.At, text, incident)
	for _, s := range l.job.writers(loop.Next) {
		l.restartReaders(s.ID)
	}
	if loop.Rollbacks >= maxStageAttempts && !l.job.Status.Ended() {
		l.fail(fmt.Sprintf("the state of %s was lost %d times, the last time", loop.Name, loop.Rollbacks))
	}
}

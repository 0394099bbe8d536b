package state

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// A committed task runs again if its blocks are lost and still needed. Blocks are lost when readers report that they
// can't read them (Fail with FetchFailed), or when the worker that holds them gets another epoch (Register, Lose).
// Parts of sinks are in storage, which outlives workers. Once all stages are complete, no task runs again.
//
// Two invariants hold for a job that has not ended.
//
// Held: a worker holds every block that an incomplete stage reads. When a task becomes pending again, it may need
// blocks that were given up earlier. So the search goes from the last stage to the first.
//
// Consistent: if a task of an order-dependent stage (plan.Stage.OrderDependent) runs again, it may put other records
// into its blocks. Whatever a committed task has read from such a stage, directly or through other stages, is what the
// stage's winners wrote. No attempt that may have read something else can commit. So when a task of such a stage runs
// again, every stage that reads from it, directly or not, restarts: each of its tasks gets the next stage attempt,
// whether it is committed, running or waiting. It is not enough to restart the direct readers. They would write other
// records, or the same records into other partitions, and a reader of theirs that kept its input would have some
// records twice and lack others.
//
// For example, stage 0 reads files and shuffles by key. Stage 1 joins the records, in an order that depends on free
// memory, and deals the results out in turn: it is order-dependent. Stage 2 counts them, and stage 3 writes the counts.
// Stages 0 and 1 are complete, half of stage 2 is committed, and then the worker is lost that held task 0 of stage 0
// and task 0 of stage 1:
//
//	stage 3  nothing to do: it has no tasks yet
//	stage 2  no block is lost
//	stage 1  task 0 runs again, as stage 2 still reads it; its blocks may differ, so all of stage 2 restarts
//	stage 0  task 0 runs again, as stage 1 is incomplete now; its blocks will have the same records, so nothing restarts
//
// So no record is lost or doubled, and no two sorted ranges overlap. Consider a task of any other stage that runs
// again. From order-dependent stages it reads the very same blocks, because of the second invariant. From the others it
// reads the same records in each block, in any order, by induction. As the task does not depend on that order, it
// writes the same records to each block again. Its readers can't tell which of its attempts they have read. That
// assumes deterministic functions. For all others, see restartIfChanged.

// maxStageAttempts is how often a task may restart, for whatever reason, before the job fails. A task is not to blame
// for lost workers, but a cluster that keeps losing them must not run a job forever.
const maxStageAttempts = 100

// loss collects what one command takes from a job.
type loss struct {
	before    *Job
	job       *Job // as it is after the loss so far
	workers   workers
	why       Failure
	incident  Incident // of kind WorkLost if a lost worker is the cause
	restarted []bool   // stages that have restarted all their tasks
	reopened  int      // committed tasks that became pending again
}

func newLoss(j *Job, ws workers, why Failure) *loss {
	return &loss{before: j, job: j, workers: ws, why: why, restarted: make([]bool, len(j.Stages))}
}

// reopen handles an attempt's report that it could not read blocks. The tasks that wrote them run again, with
// everything that follows from it.
func (j *Job) reopen(c *Fail, ws workers) *Job {
	l := newLoss(j, ws, Failure{Attempt: c.Attempt, Worker: c.Worker, Message: c.Message, At: c.At})
	last, cutOff := 0, false
	for _, id := range c.Lost {
		t := l.job.task(id)
		if !t.wonBy(id) {
			continue // the job has failed, or another reader has reported the loss
		}
		last = max(last, id.Stage)
		cutOff = cutOff || ws.hold(t.Holder)
		l.rerun(t, ws.stillHolding(append(slices.Clone(t.Lost), t.Holder)))
	}
	l.restoreInvariants(last)
	if cutOff && !l.job.Status.Ended() {
		l.cutOff(c.Attempt, c.Worker)
	}
	return l.withEvent()
}

// cutOff notes that a task could not read, on its worker, what another worker holds. That worker is not lost: perhaps
// the two don't reach each other. The producers run again, but the reader must run elsewhere, or it would fail in the
// same way.
func (l *loss) cutOff(reader AttemptID, worker string) {
	t := l.job.task(reader) // nil if its loop has gone back
	if t == nil || worker == "" || t.Avoids(worker) {
		return
	}
	next := *t
	next.CutOff = append(slices.Clip(t.CutOff), worker)
	l.replace(t, &next)
}

// reopenGone makes tasks pending again if no worker holds their blocks and the blocks are still needed, with everything
// that follows from it.
func (j *Job) reopenGone(ws workers, why Failure, incident Incident) *Job {
	l := newLoss(j, ws, why)
	l.incident = incident
	l.restoreInvariants(len(j.Stages) - 1)
	return l.withEvent()
}

// withEvent returns the job after the loss, with an event if finished work is lost.
func (l *loss) withEvent() *Job {
	switch l.reopened {
	case 0:
		return l.job
	case 1:
		return l.job.noteIncident(l.why.At, "a finished task runs again: "+l.why.Message, l.incident)
	}
	text := fmt.Sprintf("%d finished tasks run again: %s", l.reopened, l.why.Message)
	return l.job.noteIncident(l.why.At, text, l.incident)
}

// restoreInvariants restores the invariants, from stage last back to the first.
func (l *loss) restoreInvariants(last int) {
	for i := last; i >= 0 && !l.job.Status.Ended(); i-- {
		l.reopenGone(i)
		if l.rollBackIfGone(i) {
			i = len(l.job.Stages)
		} else if l.job.Stages[i].OrderDependent && l.job.Stages[i] != l.before.Stages[i] {
			// The restarted tasks may need blocks that were given up earlier.
			i = max(i, l.restartReaders(i)+1)
		}
	}
}

// reopenGone makes those tasks of a needed stage pending again whose blocks no worker holds.
func (l *loss) reopenGone(stage int) {
	if !l.job.needs(l.job.Stages[stage]) {
		return
	}
	for t := range l.job.Stages[stage].Tasks() {
		if l.job.Status.Ended() {
			return
		}
		if t.Committed && !l.workers.hold(t.Holder) {
			l.rerun(t, t.Lost)
		}
	}
}

// needs reports whether another stage still has to read the blocks that a stage wrote, perhaps for the second time.
func (j *Job) needs(s *Stage) bool {
	return slices.ContainsFunc(s.Outputs, func(out int) bool {
		return s.KindOf(out) == plan.Blocks && j.readsBlocks(out) && !j.wasRead(&j.exchanges[j.exchange(out)])
	})
}

// wasRead reports whether all stages that read an exchange are complete.
func (j *Job) wasRead(x *exchange) bool {
	return !slices.ContainsFunc(x.readers, func(reader int) bool { return !j.Stages[reader].Complete() })
}

// rerun makes a committed task pending under the next stage attempt. So an attempt that wrote the lost output, or raced
// with that attempt, can't commit any more. The job fails at the limits.
func (l *loss) rerun(t *Task, lost []Holder) {
	next := t.next()
	next.Lost = lost
	l.replace(t, next)
	times := next.StageAttempt - l.job.Stages[t.Stage].FirstAttempt
	if len(lost) >= l.job.Settings.MaxLost {
		times = len(lost)
	} else if times < maxStageAttempts {
		return
	}
	l.fail(fmt.Sprintf("the output of stage %d, task %d was lost %d times, the last time", t.Stage, t.Index, times))
}

// replace replaces a task.
func (l *loss) replace(t, next *Task) {
	stage := *l.job.Stages[t.Stage]
	stage.tasks = stage.tasks.set(t.Index, next)
	if t.Committed && !next.Committed {
		stage.lose(t)
		l.reopened++
	}
	l.job = l.job.with(&stage)
}

// restartReaders restarts every stage that reads from this one, directly or not, unless it has restarted already. It
// returns the last stage that it restarted, or -1.
func (l *loss) restartReaders(stage int) (last int) {
	last = -1
	if l.job.Graph.Earlier != nil {
		counted := *l.job
		counted.Restarts++
		l.job = &counted
	}
	for todo := l.job.readers(stage); len(todo) > 0 && !l.job.Status.Ended(); {
		reader := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if head := l.job.Stages[reader].Loop; head != 0 && head != l.job.Stages[stage].Loop && l.job.loop(head).Current.Round > 0 {
			l.rollBack(l.job.loop(head), LoopState{}) // its earlier rounds have read other records
			last = len(l.job.Stages) - 1
		}
		if !l.restarted[reader] && !l.job.Status.Ended() {
			l.restarted[reader] = true
			l.restart(reader)
			last = max(last, reader)
			todo = append(todo, l.job.readers(reader)...)
		}
	}
	return last
}

// readers returns the stages that read a stage's output directly.
func (j *Job) readers(stage int) (readers []int) {
	for k, out := range j.Stages[stage].Outputs {
		if !j.Stages[stage].Writes[k].IsSink() {
			readers = append(readers, j.exchanges[j.exchange(out)].readers...)
		}
	}
	return readers
}

// restart restarts the tasks of a stage, except those that this loss has already made pending again. The caller
// restarts its readers too.
func (l *loss) restart(id int) {
	was, before := l.job.Stages[id], l.before.Stages[id]
	if was.Len() == 0 {
		return
	}
	stage, most := *was, 0
	stage.tasks = newTree(was.Len(), func(i int) *Task {
		t := was.Task(i)
		if t.StageAttempt == before.Task(i).StageAttempt {
			if t.Committed {
				stage.lose(t)
				l.reopened++
			}
			t = t.next()
		}
		most = max(most, t.StageAttempt-was.FirstAttempt)
		return t
	})
	l.job = l.job.with(&stage).forgetQuarantine(id)
	l.forgetChecksums(id)
	if most >= maxStageAttempts {
		l.fail(fmt.Sprintf("what stage %d reads was lost %d times, the last time", id, most))
	}
}

// fail fails the job.
func (l *loss) fail(what string) {
	why := l.why
	why.Class, why.Message = fault.FetchFailed, what+": "+why.Message
	l.job = l.job.end(Failed, &why, why.At)
}

// next returns the task under the next stage attempt. Failures keep counting unless an attempt had won.
func (t *Task) next() *Task {
	next := &Task{Task: t.Task, StageAttempt: t.StageAttempt + 1, Lost: t.Lost, Measured: t.Measured, CutOff: t.CutOff}
	next.Checksums = t.Checksums
	if !t.Committed {
		next.Failures, next.RetryAt = t.Failures, t.RetryAt
	}
	return next
}

// lose subtracts a winner's contribution.
func (s *Stage) lose(t *Task) {
	s.Committed--
	s.Failed++
	s.Metrics.Sub(t.Metrics)
	s.Finished = time.Time{}
	s.checksums = nil
}

// stillHolding removes the holders that have been lost since: MaxLost counts only losses that no lost worker explains.
// Readers often notice a lost worker first.
func (ws workers) stillHolding(lost []Holder) []Holder {
	return slices.DeleteFunc(lost, func(h Holder) bool { return !ws.hold(h) })
}

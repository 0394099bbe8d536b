package lead

import (
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// end proposes the end of an attempt, and acknowledges it once it is decided.
func (l *Coordinator) end(now time.Time, c *Connection, e *api.AttemptEnded) {
	id, err := state.ParseAttemptID(e.GetAttempt())
	if err != nil {
		l.stepEnded(now, c, e)
		return
	}
	a := l.running[id]
	if a == nil || a.worker != c.worker {
		// Its end is known already, or another leader ordered it, or it belongs to an earlier epoch. The state decides.
		// It fills no slot.
		a = &attempt{id: id, name: e.GetAttempt(), worker: c.worker}
	}
	if a.deciding {
		return // the earlier report will be acknowledged
	}
	a.counters = finalCounters(e)
	if a.disk = e.GetError().GetDisk(); a.disk == api.Error_CROWDED_OUT {
		l.excuseCrowdedOut(now, c, a)
		return
	}
	if e.GetError().GetOfMachine() && l.excludeWorker(now, a, e.GetError().GetMessage()) {
		l.config.Log.Warn("an attempt failed because its machine lacks something", "attempt", a.name, "worker", a.worker.id, "error", e.GetError().GetMessage())
		l.acknowledge(a, failed, true)
		return
	}
	if w := c.worker; w.ending && w.handover != nil && len(e.GetResult().GetShuffles()) > 0 {
		return // too late to hand its output over, so it ends with its worker
	}
	switch c := endOf(now, a, e).(type) {
	case state.Commit:
		if l.running[id] == a {
			l.scheduler.Finish(id)
		}
		l.decide(a, c)
	case state.Fail:
		if a.recalled { // the state would count its end against the task
			l.acknowledge(a, refused, true)
			return
		}
		if l.excuseReader(now, a, &c) {
			return
		}
		if e.GetError().GetOfMachine() {
			c.Class = l.machineFaultClass(now, id.Job, c.Class)
		}
		if e.GetError().GetOutOfMemory() {
			l.noteOutOfMemory(a.worker, &c)
		}
		if (e.GetError().GetPlanLost() || c.Damaged) && l.holdForReplan(now, a, c) {
			return
		}
		l.decide(a, c)
	}
}

// The outcomes of attempts.
const (
	succeeded = "succeeded"
	failed    = "failed"
	refused   = "refused"
)

// Outcomes lists the outcomes of attempts that Config.Ended is called with.
func Outcomes() []string { return []string{succeeded, failed, refused} }

// decide proposes the end of an attempt, and acknowledges it once the state has decided.
func (l *Coordinator) decide(a *attempt, command state.Command) {
	l.decideThen(a, command, func(time.Time) {})
}

// decideThen is decide, and calls then after the acknowledgement of a failure.
func (l *Coordinator) decideThen(a *attempt, command state.Command, then func(now time.Time)) {
	a.deciding = true
	if fail, isFail := command.(state.Fail); isFail {
		var j *state.Job
		l.host.Read(func(s *state.Machine) { j = s.Job(a.id.Job) })
		if j != nil && fail.Ends(j) {
			fail.Running = l.Unfinished(j.ID)
			fail.Counters = l.Counters(j.ID, a.counted()) // a new leader may not list it as running
			command = fail
		}
	}
	commit, isCommit := command.(state.Commit)
	l.host.Propose(command, func(now time.Time, _ state.Outcome, err error) {
		fenced := fault.ClassOf(err) == fault.Fenced
		if isCommit && err != nil && !fenced {
			// Another attempt would have the same result, so this failure is permanent.
			l.decide(a, state.Fail{
				Attempt: a.id, Worker: commit.Worker, Epoch: commit.Epoch, Class: fault.Permanent,
				Message: fmt.Sprintf("its result can't be recorded: %v", err), At: now, Ordered: a.ordered,
			})
			return
		}
		a.deciding = false
		outcome := failed
		switch fail, isFail := command.(state.Fail); {
		case fenced:
			outcome = refused
			l.config.Log.Debug("the end of an attempt was refused", "attempt", a.name, "worker", a.worker.id, "reason", err)
		case isCommit:
			if outcome = succeeded; l.jobs[a.id.Job] != nil {
				delete(l.jobs[a.id.Job].suspects, a.worker.id)
			}
		case isFail:
			l.config.Log.Warn("an attempt failed", "attempt", a.name, "worker", a.worker.id, "error", fail.Message)
			if (fail.Class == fault.Retryable || a.disk == api.Error_BROKEN) && err == nil {
				l.countFault(now, a, firstLine(fail.Message))
				if c := a.worker.connection; c != nil {
					delete(c.jobs, a.id.Job) // perhaps the worker could not start the job: describe the job again before the next attempt
				}
			}
		}
		l.acknowledge(a, outcome, !isCommit || err != nil)
		then(now)
	})
}

// acknowledge forgets an attempt whose end is decided, and tells its worker. dropped says that its output will not be
// read.
func (l *Coordinator) acknowledge(a *attempt, outcome string, dropped bool) {
	if r := l.running[a.id]; r != nil && r.worker == a.worker { // this may be another value than a if the worker has reconnected
		l.forget(r)
	}
	l.config.Ended(outcome)
	if a.worker.connection != nil {
		a.worker.connection.done(a.name, dropped)
	}
}

// done acknowledges the end of an attempt. dropped says that its output will not be read.
func (c *Connection) done(attempt string, dropped bool) {
	delete(c.stopped, attempt)
	d := &api.Done{Attempts: []string{attempt}}
	if dropped {
		d.Dropped = d.Attempts
	}
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Done{Done: d}})
}

// Limits for what is kept of a failure, so that it fits into a log entry whatever the worker sends. The state keeps
// even less of the text. Readers report further lost attempts one by one.
const (
	maxFailText = 16 << 10 // bytes
	maxFailLost = 10_000
)

// endOf returns the command that reports an attempt's end.
func endOf(now time.Time, a *attempt, e *api.AttemptEnded) state.Command {
	f := state.Fail{Attempt: a.id, Worker: a.worker.id, Epoch: e.GetEpoch(), At: now, Ordered: a.ordered}
	if e.GetError() != nil {
		return withError(f, e.GetError())
	}
	result, err := e.GetResult().Plan()
	if err != nil {
		f.Class, f.Message = fault.Retryable, err.Error()
		return f
	}
	return state.Commit{Attempt: a.id, Result: *result, Worker: f.Worker, Epoch: f.Epoch, At: now, Ordered: a.ordered}
}

// withError adds a worker's error to a failure, with what its class needs.
func withError(f state.Fail, e *api.Error) state.Fail {
	f.Class, f.Message, f.Damaged = fault.ClassOf(e.Err()), e.GetMessage(), e.GetDamaged()
	f.Ending = state.EndingOf(e.Err())
	for _, name := range e.GetLost()[:min(len(e.GetLost()), maxFailLost)] {
		if id, err := state.ParseAttemptID(name); err == nil {
			f.Lost = append(f.Lost, id)
		}
	}
	if e.GetFrames() != "" {
		f.Message += "\n" + e.GetFrames()
	}
	f.Message = f.Message[:min(len(f.Message), maxFailText)]
	return f
}

// noteOutOfMemory makes the task of an attempt that was killed for its memory run on a larger worker. If there is one, the task is not to blame yet.
func (l *Coordinator) noteOutOfMemory(w *worker, f *state.Fail) {
	f.ExceededBytes = w.kind.MemoryBytes
	if f.ExceededBytes > 0 && l.scheduler.HasLarger(f.Attempt) {
		f.Class = fault.Interrupted
	}
}

package worker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// attempt was ordered and has not ended.
type attempt struct {
	name       string
	epoch      uint64 // in which it was ordered
	order      *api.StartOrder
	job        *job
	sent       bool // to the executor
	rows       int64
	fileBytes  int64
	bytes      int64
	calls      plan.CallCounts
	progressAt time.Time // when it last made progress, or was sent
	stopBy     time.Time // when it must have ended; zero unless it was stopped
	stuck      bool      // it was stopped because it finished no record
	reason     string    // why it was stopped

	counted *api.AttemptCounters // the latest of its executor; nil if it has counted nothing
	sentAt  time.Time            // when a heartbeat has last carried its counters
}

// isStep reports whether the leader has ordered a step, which is handled like an attempt. The leader limits its time.
func (t *attempt) isStep() bool { return t.order.GetTask().GetStep() != nil }

// isInLoop reports whether the attempt belongs to a round of a loop.
func (t *attempt) isInLoop() bool { return len(t.order.GetTask().GetOrders().GetStages()) > 0 }

// start handles the order to start an attempt.
func (a *agent) start(m *api.StartOrder) {
	name := m.GetAttempt()
	if a.attempts[name] != nil || a.outcomes.has(name) || a.held[name] != nil {
		return // a repeated order
	}
	step := m.GetTask().GetStep()
	if step == nil {
		a.metrics.started.Inc()
	} else {
		step.Hidden = append(step.Hidden, api.BytesOf(a.hidden)...)
	}
	if a.leaving.begun() && !a.leaving.shutdown && step == nil { // a job needs its last worker to publish
		a.refuse(name, errLeaving)
		return
	}
	j := a.jobs[m.GetJob()]
	if j == nil {
		a.refuse(name, cmp.Or(a.unstarted, errNoJob))
		return
	}
	if step == nil {
		j.noteExtra(m.GetExtra())
	}
	if c := j.child; step != nil && step.GetKind() != api.Step_RENEW && c != nil && c.unused && !c.loaded && !c.stages && !j.stepsNeedPlugin() {
		c.discard() // the step needs no plugin, so it must neither wait for the preload nor fail with it
	}
	a.expire(j, m.GetTask().GetOrders())
	t := &attempt{name: name, epoch: a.epoch, order: m, job: j}
	a.attempts[name], j.attempts[name] = t, t
	j.waiting, j.preload = append(j.waiting, t), false
	if m.GetMemoryBytes() > 0 {
		a.share()
	}
	a.advance(j)
}

// expire drops the outputs of a loop's earlier rounds, once for each round. orders may be nil.
func (a *agent) expire(j *job, orders *api.Orders) {
	stages := orders.GetStages()
	if len(stages) == 0 || j.expired[stages[0]] >= orders.GetBlocksFrom() {
		return
	}
	j.expired[stages[0]] = orders.GetBlocksFrom()
	o := plan.Orders{BlocksFrom: int(orders.GetBlocksFrom())}
	for _, stage := range stages {
		o.Stages = append(o.Stages, int(stage))
	}
	var over []string
	for name, owner := range a.held {
		if owner == j && o.Expires(name) {
			over = append(over, name)
		}
	}
	a.drop(over)
}

// stop handles the order to stop an attempt. If the worker does not know the attempt, it reports it as cancelled.
func (a *agent) stop(m *api.StopOrder) {
	t := a.attempts[m.GetAttempt()]
	switch {
	case t == nil && a.outcomes.has(m.GetAttempt()):
	case t == nil:
		a.refuse(m.GetAttempt(), fault.WithClass(fault.Cancelled, errors.New("the attempt is not running on this worker")))
	case !t.stopBy.IsZero():
	default:
		a.halt(t, m.GetReason())
	}
}

// refuse ends an attempt that is not here.
func (a *agent) refuse(name string, err error) {
	m := &api.AttemptEnded{Attempt: name, Error: api.ErrorOf(err)}
	a.metrics.conclude(m)
	a.conclude(a.epoch, m)
}

// halt stops an attempt.
func (a *agent) halt(t *attempt, reason string) {
	t.reason = reason
	if !t.sent {
		a.fail(t, t.stopped())
		return
	}
	t.stopBy = time.Now().Add(a.config.waits.stop)
	t.job.child.send(&api.AgentMessage{Message: &api.AgentMessage_Stop{Stop: &api.StopAttempt{Attempt: t.name, Reason: reason}}})
}

// stopped returns the error of an attempt that was stopped.
func (t *attempt) stopped() error {
	if t.stuck {
		return fault.WithClass(fault.User, errors.New(t.reason))
	}
	return fault.WithClass(fault.Cancelled, fmt.Errorf("stopped: %s", t.reason))
}

// ignoredStop returns the error of an attempt that was stopped but did not end. frames show what the job's code was
// doing.
func (t *attempt) ignoredStop(frames string) error {
	if t.stuck {
		return fault.WithClass(fault.User, &deathError{text: t.reason, frames: frames})
	}
	return t.stopped()
}

// progressed handles an executor's progress report. It only lists attempts that have made progress, which need not show
// in rows or bytes.
func (a *agent) progressed(c *child, m *api.ProgressReport) {
	for _, p := range m.GetAttempts() {
		t := a.attempts[p.GetAttempt()]
		if t == nil || t.job.child != c {
			continue
		}
		t.rows, t.bytes, t.progressAt = max(t.rows, p.GetRows()), max(t.bytes, p.GetBytes()), time.Now()
		t.fileBytes = p.GetFileBytes()
		a.metrics.calls.advance(&t.calls, p.GetCalls().Plan())
	}
	a.noteCounters(c, m.GetCounted())
}

// ended handles an executor's report that an attempt has ended.
func (a *agent) ended(c *child, m *api.AttemptEnded) {
	t := a.attempts[m.GetAttempt()]
	if t == nil || t.job.child != c || !t.sent {
		return
	}
	if m.GetError() != nil {
		m.Error.Disk = api.Error_UNRELATED // only the agent may excuse a failure, or blame the worker
	}
	if len(t.job.attempts) == 1 && !t.isInLoop() { // another stage follows a loop, whose rounds may be very short
		a.measure(c)
	}
	switch {
	case t.isStep():
		a.finish(t, m)
		if j := t.job; t.order.GetTask().GetStep().GetKind() == api.Step_BEGIN && m.GetError() == nil && c.plugin != "" && !c.stages {
			j.preload = true // tasks follow
			a.advance(j)
		}
	case m.GetError() != nil && t.stuck:
		a.fail(t, t.stopped())
	case m.GetError() != nil:
		a.finish(t, m)
	default:
		a.succeed(t, m)
	}
}

// succeed ends an attempt with a result, after its blocks can be served.
func (a *agent) succeed(t *attempt, m *api.AttemptEnded) {
	if len(m.GetResult().GetShuffles()) > 0 {
		if err := t.job.outputs.commit(t.name); err != nil {
			a.fail(t, err)
			return
		}
		a.held[t.name] = t.job
		failpoint.Pass(failpoint.WorkerCommitted)
	}
	a.finish(t, m)
}

// fail ends an attempt with an error.
func (a *agent) fail(t *attempt, err error) {
	m := api.ErrorOf(err)
	if death, ok := errors.AsType[*deathError](err); ok {
		m.OutOfMemory, m.Disk = death.outOfMemory, death.disk
	}
	a.finish(t, &api.AttemptEnded{Attempt: t.name, Error: m})
}

// finish ends an attempt.
func (a *agent) finish(t *attempt, m *api.AttemptEnded) {
	m.Counted = nil
	if m.GetError() != nil {
		m.Counted = t.counted
	}
	delete(a.attempts, t.name)
	delete(t.job.attempts, t.name)
	t.job.waiting = slices.DeleteFunc(slices.Clone(t.job.waiting), func(w *attempt) bool { return w == t }) // a copy, as failWaiting ranges over it
	a.warn("free the memory of an attempt", t.job.outputs.release(t.name))
	if !t.isStep() {
		t.job.lastEnd = time.Now()
		a.metrics.conclude(m)
	}
	a.conclude(t.epoch, m)
}

// conclude keeps the end of an attempt until the leader has acknowledged it. epoch is the one in which the attempt was
// ordered.
func (a *agent) conclude(epoch uint64, m *api.AttemptEnded) {
	m.Epoch = epoch
	a.outcomes.add(m)
	if f := a.classify(m); f.noSpace || f.local {
		a.outcomes.hold(m.GetAttempt(), true)
		a.disk.failures = append(a.disk.failures, f)
	}
	a.link.wake()
}

// beat is a heartbeat. more says that another one must follow at once.
type beat struct {
	message *api.Heartbeat
	more    bool
}

// heartbeat returns what the leader must know now. Ends of attempts that were not acknowledged within repeat are sent
// again.
func (a *agent) heartbeat(repeat time.Duration) beat {
	ended, more := a.outcomes.take(time.Now(), repeat)
	m := &api.Heartbeat{Ended: ended, ResidentBytes: a.residentBytes(), Leaving: a.leaving.begun(), Ending: a.leaving.ending, Kept: !a.leaving.savedAt.IsZero()}
	m.ForGood = a.leaving.begun() && !a.leaving.shutdown
	m.Copied, a.copied = a.copied, nil
	m.Probed, a.probed, m.DiskFiller = a.probed, nil, a.disk.filler
	for name, t := range a.attempts {
		if t.sent {
			m.Progress = append(m.Progress, &api.AttemptProgress{Attempt: name, Rows: t.rows, Bytes: t.bytes, FileBytes: t.fileBytes, Calls: api.CallCountsOf(t.calls)})
		}
	}
	m.Counted = a.dueCounters(time.Now())
	m.Stores, m.Usage, m.Jobs = a.storeStatuses(), a.usageReport(), a.jobUsages()
	return beat{m, more}
}

package lead

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
)

// A step is work with a job's sources or sinks that one worker does: see docs/internals/steps.md. It is tried in cycles. A cycle ends with the
// first success, or when several workers have failed. If the most telling of their failures is temporary, another cycle follows.
// Tries may overlap, and one that was interrupted may still be performed later. So every step must be safe to repeat, and to perform late.
const (
	// A cycle asks minAsked workers, and for files more of them while it is younger than cycleTime.
	minAsked  = 3
	cycleTime = 500 * time.Millisecond
	// hedgeAfter is how long a try with files may take before one more starts elsewhere.
	hedgeAfter = 10 * time.Second
	// maxStarting is how many tries a worker gets for one user within a second, unless they end. Each may need a process.
	maxStarting = 2
	// maxCrashes is how often the job's code may end the process of a step.
	maxCrashes = 3
	slowAfter  = 5 * time.Second
	// The limits of one try.
	quickTry = 2 * time.Minute
	longTry  = time.Hour
	// stopTimeout is how long stopped work is waited for. Before that, a worker sends SIGQUIT to an executor that ignores a stop.
	stopTimeout = 15 * time.Second
	// noteEvery limits the events about a step whose error changes.
	noteEvery = time.Minute
	forever   = time.Duration(1<<63 - 1)
)

// step is a step that is under way.
type step struct {
	job   *job
	order *api.Step
	// patience is how long temporary failures are tried again, from the first try on. idle is how long the step waits if no worker can take it.
	patience, idle time.Duration
	allows         func(*worker) bool // nil: all that can
	// review sees the most telling outcome of each failed cycle, and returns the one that counts. It may be nil.
	review func(now time.Time, o stepEnd) stepEnd
	then   func(now time.Time, o stepEnd)
	// slow is called once if the step takes longer than slowAfter. It may be nil.
	slow func(now time.Time)

	created time.Time
	retry   outcome.Retry // zero before the first try
	tries   []*try
	ordered int // tries so far
	crashes int
	cycles  int // that have failed
	cycle   cycle
	last    stepEnd // of the latest try that has failed
	noted   string  // the error that the latest event names
	notedAt time.Time
	done    bool
}

type cycle struct {
	begins time.Time
	asked  map[*worker]bool
	best   stepEnd // of its failures; without a worker before the first
}

// try is an order to perform a step. Its result counts only on the connection on which it was sent.
type try struct {
	step       *step
	name       string
	worker     *worker
	connection *Connection
	ordered    time.Time
	stopped    time.Time // zero unless its stop was ordered
}

// stepEnd is how a try or a step has ended.
type stepEnd struct {
	worker *worker
	result *api.StepResult // nil if the step may or may not have been performed
	err    error
}

var (
	errNoWorker = errors.New("no worker can take it")
	errUnseen   = errors.New("the worker sees no staging directory")
)

// temporary reports whether a failure may be gone at a later try.
func (o stepEnd) temporary() bool { return o.result == nil || o.result.GetTemporary() }

// commit returns what a failed try of a commit says about the outputs.
func (o stepEnd) commit() outcome.Commit {
	if o.result == nil {
		return outcome.Commit{Published: outcome.Maybe}
	}
	return outcome.Commit{
		Published:   outcome.Published(o.result.GetPublished()),
		Uncommitted: int(o.result.GetUncommitted()),
	}
}

// rank orders failures by how much they tell. A worker may only lack a file system, or credentials.
func (o stepEnd) rank() int {
	switch {
	case o.worker == nil:
		return 0
	case o.result.GetPublished() >= api.StepResult_PARTLY:
		return 4 + int(o.result.GetPublished())
	case o.result.GetConclusive():
		return 4
	case o.result.GetMissing() || fault.IsOfMachine(o.err):
		return 1
	case o.result == nil:
		return 2
	}
	return 3
}

// perform begins a step. Its function then is called once, unless the step is cancelled.
func (l *Coordinator) perform(now time.Time, s *step) {
	s.created, s.cycle = now, cycle{begins: now, asked: map[*worker]bool{}}
	l.steps = append(l.steps, s)
}

// advanceSteps orders the tries that are due, and returns when the next cycle begins, or zero.
func (l *Coordinator) advanceSteps(now time.Time) (wake time.Time) {
	slices.SortStableFunc(l.steps, func(a, b *step) int { // a clean-up is the least urgent
		return count(a.order.GetKind() == api.Step_CLEAN_UP) - count(b.order.GetKind() == api.Step_CLEAN_UP)
	})
	for i := 0; i < len(l.steps); i++ { //nolint:intrange // a step that ends may add another one
		s := l.steps[i]
		for _, t := range slices.Clone(s.tries) {
			l.watchTry(now, t)
		}
		if slow := s.slow; !s.done && slow != nil && now.Sub(s.created) >= slowAfter {
			s.slow = nil
			slow(now)
		}
		if !s.done && s.withdrawn(now) {
			l.finish(now, s, s.last)
		}
		if !s.done && !now.Before(s.cycle.begins) {
			l.advanceStep(now, s)
		}
		if !s.done && s.cycle.begins.After(now) {
			wake = schedule.Earlier(wake, s.cycle.begins)
		}
	}
	l.steps = slices.DeleteFunc(l.steps, func(s *step) bool { return s.done && len(s.tries) == 0 })
	return wake
}

// advanceStep orders a try, or ends the cycle.
func (l *Coordinator) advanceStep(now time.Time, s *step) {
	// The first worker that reports to a new leader may lack a mount, so it must not decide alone.
	files, settled := !s.needsCode(), l.graceOver()
	if !settled && s.order.GetKind() == api.Step_BEGIN || l.awaitsCleanUp(now, s) {
		return
	}
	if s.cycle.best.result.GetConclusive() && (len(s.tries) == 0 || s.order.GetKind() != api.Step_COMMIT) {
		l.endCycle(now, s)
		return
	}
	if n := len(s.tries); n > 0 && (!files || n >= minAsked || now.Sub(s.tries[n-1].ordered) < hedgeAfter<<(n-1)) {
		return
	}
	r := &s.cycle
	w, busy := l.pick(now, s)
	more := len(r.asked) < minAsked || files && now.Sub(r.begins) < cycleTime
	switch {
	case w != nil && (more || len(s.tries) > 0):
		l.order(now, s, w)
	case busy && more, !settled:
	case r.best.worker != nil && len(s.tries) == 0:
		l.endCycle(now, s)
	case r.best.worker != nil: // a try hangs, and those beside it have failed
		if now.Sub(r.begins) > hedgeAfter<<len(s.tries) {
			r.begins, r.asked = now, map[*worker]bool{}
		}
	case len(s.tries) == 0 && now.Sub(s.created) >= s.idle:
		l.finish(now, s, stepEnd{err: errNoWorker})
	}
}

// endCycle ends a step after a failed cycle, or schedules the next one.
func (l *Coordinator) endCycle(now time.Time, s *step) {
	o := s.cycle.best
	if s.review != nil {
		o = s.review(now, o)
	}
	patience := s.patience
	if o.result == nil {
		patience = max(patience, quickTry) // the cluster has failed, not the source or the sink
	}
	rolledBack := o.result.GetRolledBack() && s.order.GetKind() != api.Step_CLEAN_UP // nobody waits for a clean-up
	pause, left := s.retry.Failed(now, patience, rolledBack)
	if !o.temporary() || s.crashes >= maxCrashes || left <= 0 {
		l.finish(now, s, o)
		return
	}
	s.cycles++
	l.noteRetry(now, s, o)
	s.cycle = cycle{begins: now.Add(pause), asked: map[*worker]bool{}}
}

// noteRetry says why a step is tried again: after its first cycle, and if it has rolled back for another reason.
func (l *Coordinator) noteRetry(now time.Time, s *step, o stepEnd) {
	id, text := s.job.state.ID, s.explain(o)
	if s.noted != "" && (!o.result.GetRolledBack() || text == s.noted || now.Sub(s.notedAt) < noteEvery) {
		return
	}
	switch {
	case l.jobs[id] == s.job:
		l.note(id, now, text)
	case l.cleaning[id] == s.job: // an ended job gets no events
		l.config.Log.Warn(text, "job", id)
	default:
		return
	}
	s.noted, s.notedAt = text, now
}

// explain says for people why a step is tried again.
func (s *step) explain(o stepEnd) string {
	return fmt.Sprintf("%s is not finished, trying again: %s", doing[s.order.GetKind()], firstLine(cmp.Or(o.result.GetCause(), o.err.Error())))
}

var doing = map[api.Step_Kind]string{
	api.Step_LIST: "listing", api.Step_PLAN: "planning a source", api.Step_BEGIN: "beginning the outputs", api.Step_COMMIT: "publishing",
	api.Step_CLEAN_UP: "cleaning up",
}

func (l *Coordinator) finish(now time.Time, s *step, o stepEnd) {
	s.cancel(now)
	s.then(now, o)
}

// cancel ends a step, and stops its tries.
func (s *step) cancel(now time.Time) {
	s.done = true
	for _, t := range s.tries {
		t.stop(now, "its result is not needed any more")
	}
}

func (t *try) stop(now time.Time, why string) {
	if t.stopped.IsZero() {
		t.stopped = now
		t.connection.send(&api.MasterMessage{Message: &api.MasterMessage_Stop{Stop: &api.StopOrder{Attempt: t.name, Reason: why}}})
	}
}

// needsCode reports whether the step calls a connector, or lists a table.
func (s *step) needsCode() bool {
	switch g := s.job.state.Graph; s.order.GetKind() {
	case api.Step_LIST, api.Step_PLAN:
		asksSink := g.HasConnector(plan.Sink) && g.KeepsRecord() || slices.ContainsFunc(g.Sinks(), isDatabaseWithState)
		return g.HasConnector(plan.Source) || g.HasTables() || asksSink
	case api.Step_VERIFY:
		return false
	default:
		return g.HasConnector(plan.Sink) && !s.job.filesOnly
	}
}

// isDatabaseWithState reports whether only its connector can say if a commit to a sink gets an entry.
func isDatabaseWithState(n *plan.Node) bool {
	return n.Connector != nil && n.StoresState() && !n.WritesTable()
}

// prefersCode reports whether the step may have to ask a source's reader if a file has records. Without the job's code,
// two files that have only a header would stop the job.
func (s *step) prefersCode() bool {
	g := s.job.state.Graph
	return s.order.GetKind() == api.Step_LIST && (g.OnlyNew() || g.Exclusive())
}

// pick returns the best worker that the cycle has not asked. busy says that one will be free soon.
func (l *Coordinator) pick(now time.Time, s *step) (best *worker, busy bool) {
	j := s.job
	cost := func(w *worker) []int {
		_, faulty := j.machineFaults[w.id]
		return []int{count(w.leaving), count(w != j.home), count(faulty || l.incompatibility(j, w) != ""), count(w.suspended), count(w.kind.Dedicated), len(w.tries), len(w.running)}
	}
	for _, w := range l.workers {
		if w.connection == nil || w.restarting || s.cycle.asked[w] || s.allows != nil && !s.allows(w) || !l.canPerform(s, w.connection.hello) {
			continue
		}
		if slices.ContainsFunc(s.tries, func(t *try) bool { return t.worker == w }) {
			continue
		}
		if w.starting(now, j.state.Owner()) >= maxStarting && w.connection.jobs[j.state.ID] == nil {
			busy = true
		} else if best == nil || cmp.Or(slices.Compare(cost(w), cost(best)), cmp.Compare(w.id, best.id)) < 0 {
			best = w
		}
	}
	return best, busy
}

// starting returns how many of a worker's tries were ordered for a user within the last second.
func (w *worker) starting(now time.Time, user string) (n int) {
	for _, t := range w.tries {
		n += count(now.Sub(t.ordered) < time.Second && t.step.job.state.Owner() == user)
	}
	return n
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// canPerform reports whether a worker may get a step.
func (l *Coordinator) canPerform(s *step, hello *api.Hello) bool {
	j := s.job.state
	if whyNoSecrets(&j.Environment, hello) != "" {
		return false
	}
	return !s.needsCode() || l.incompatibilityOf(j.Code, hello) == ""
}

// order sends a try to a worker.
func (l *Coordinator) order(now time.Time, s *step, w *worker) {
	j, c := s.job, w.connection
	// The job's executor is there anyway, or will be needed. But its code may be why a try has failed, or the job itself. And not each
	// worker that is asked should fetch a job whose input is wrong.
	why, usable := forFiles, !j.filesOnly && l.incompatibility(j, w) == ""
	first := !j.state.Status.Ended() && s.crashes+s.cycles == 0 && s.cycle.best.worker == nil
	if s.needsCode() || usable && (first || s.prefersCode()) {
		why = forCode
	}
	if _, err := l.describe(c, j, why); err != nil {
		l.finish(now, s, stepEnd{err: fault.WithClass(fault.Permanent, err)})
		return
	}
	t := &try{step: s, worker: w, connection: c, ordered: now}
	if kind := s.order.GetKind(); kind == api.Step_LIST || kind == api.Step_PLAN {
		j.planners[c] = true
	}
	if s.ordered++; s.ordered == 1 {
		s.retry = outcome.Retry{Began: now, MaxPause: time.Minute}
	}
	s.tries, w.tries, s.cycle.asked[w] = append(s.tries, t), append(w.tries, t), true
	order := &api.Step{
		Kind: s.order.GetKind(), Source: s.order.GetSource(), Parts: s.order.GetParts(), Quarantine: s.order.GetQuarantine(), Hidden: l.config.Hidden,
		Partitions: int32(j.state.Settings.Partitions), Succeeded: j.state.Status == state.Succeeded,
		Repeated: j.commits.MayHaveCommitted, Uncommitted: int32(j.commits.Uncommitted),
	}
	t.name = l.sendStep(c, j, order)
}

// sendStep sends the order for a step, and returns its name.
func (l *Coordinator) sendStep(c *Connection, j *job, order *api.Step) string {
	name := fmt.Sprintf("%s_%s_%d.%d", j.state.ID, strings.ToLower(order.GetKind().String()), l.config.Term, l.stepNumber)
	l.stepNumber++
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{Attempt: name, Job: j.state.ID, Task: &api.Task{Step: order}}}})
	return name
}

// watchTry gives up on a try that takes too long.
func (l *Coordinator) watchTry(now time.Time, t *try) {
	s, limit := t.step, quickTry
	if s.needsCode() || s.order.GetKind() == api.Step_COMMIT || s.job.state.Environment.Files != "" { // the job's files have to arrive first
		limit = longTry
	} else if s.order.GetKind() == api.Step_VERIFY {
		limit = hedgeAfter
	}
	if kind := s.order.GetKind(); kind == api.Step_LIST || kind == api.Step_BEGIN {
		limit += leaseWait(s.job.state.Graph)
	}
	if now.Sub(t.ordered) > limit {
		t.stop(now, fmt.Sprintf("it has not ended within %v: does a file system or a server hang?", limit))
	}
	if !t.stopped.IsZero() && now.Sub(t.stopped) > stopTimeout {
		l.endTry(now, t, stepEnd{err: fmt.Errorf("worker %s has not finished it within %v: does a file system or a server hang?", t.worker.id, limit)})
	}
}

// stepEnded handles the report about something that is not an attempt. It may be a try that this connection knows nothing of.
func (l *Coordinator) stepEnded(now time.Time, c *Connection, e *api.AttemptEnded) {
	l.renewalEnded(c, e)
	c.done(e.GetAttempt(), true)
	i := slices.IndexFunc(c.worker.tries, func(t *try) bool { return t.name == e.GetAttempt() })
	if i < 0 {
		return
	}
	o := stepEnd{result: e.GetResult().GetStep(), err: e.GetError().Err()}
	if frames := e.GetError().GetFrames(); frames != "" {
		o.err = fmt.Errorf("%w\n%s", o.err, frames)
	}
	switch {
	case o.err == nil && o.result == nil:
		o.err = fmt.Errorf("worker %s has not performed it", c.worker.id)
	case o.err == nil && o.result.GetMissing():
		o.err = errUnseen
	}
	if o.result == nil {
		delete(c.jobs, c.worker.tries[i].step.job.state.ID) // perhaps the worker could not start the job
	}
	l.endTry(now, c.worker.tries[i], o)
}

// stopOrphans stops the steps that a worker has from an earlier connection. A commit goes on, because its repetition can wait for it.
// So does a renewal.
func (l *Coordinator) stopOrphans(c *Connection) {
	for _, name := range c.hello.GetRunning() {
		if _, err := state.ParseAttemptID(name); err != nil && !strings.Contains(name, "_commit_") && !strings.Contains(name, "_renew_") {
			c.send(&api.MasterMessage{Message: &api.MasterMessage_Stop{Stop: &api.StopOrder{Attempt: name, Reason: "it was ordered on another connection"}}})
		}
	}
}

// endTry handles the end of a try.
func (l *Coordinator) endTry(now time.Time, t *try, o stepEnd) {
	s, is := t.step, func(other *try) bool { return other == t }
	s.tries, t.worker.tries, o.worker = slices.DeleteFunc(s.tries, is), slices.DeleteFunc(t.worker.tries, is), t.worker
	if s.done {
		return
	}
	if o.err == nil {
		s.job.home = t.worker
		l.finish(now, s, o)
		return
	}
	if s.last = o; s.order.GetKind() == api.Step_COMMIT {
		s.job.commits = s.job.commits.After(o.commit())
	}
	if class := fault.ClassOf(o.err); o.result == nil && (class == fault.User || class == fault.Permanent) {
		s.crashes++
	}
	if o.rank() > s.cycle.best.rank() {
		s.cycle.best = o
	}
}

// interruptTries ends the tries of a worker whose connection has ended. They may still be performed.
func (l *Coordinator) interruptTries(now time.Time, w *worker) {
	for _, t := range slices.Clone(w.tries) {
		l.endTry(now, t, stepEnd{err: fault.WithClass(fault.Interrupted, fmt.Errorf("worker %s has gone", w.id))})
	}
}

package executor

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"runtime/pprof"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/confine"
	"fletch/internal/base/text/logtext"
	"fletch/internal/cluster/api"
	"fletch/shuffle"
	"fletch/worker/attempt"
)

// running is a running attempt.
type running struct {
	*attempt.Running
	name     string
	label    string // see stackLabel
	log      *attemptLog
	reported api.AttemptProgress // the progress that the agent knows
	calls    plan.CallCounts     // likewise
	counters map[string]int64    // likewise
	turns    int64               // coroutine.Turns at the time since; see isStarved
	since    time.Time
	ticks    int64 // the progress's ticks that the agent knows: a report includes all attempts that have made progress
}

// ended is the outcome of an attempt.
type ended struct {
	name   string
	result plan.Result
	err    error
}

// producers are the attempts that the tasks of a stage read, by exchange.
type producers struct {
	version uint64
	of      map[int][]shuffle.Producer
}

// setProducers replaces the list of a stage. Outputs on the old list may be lost.
func (j *job) setProducers(m *api.Producers) error {
	if len(m.GetAttempts()) != len(m.GetHolders()) {
		return fmt.Errorf("%d producers with %d holders", len(m.GetAttempts()), len(m.GetHolders()))
	}
	epochs := m.GetEpochs()
	if len(epochs) == 0 {
		epochs = make([]uint64, len(m.GetWorkers())) // unknown
	}
	if len(m.GetWorkers()) != len(epochs) {
		return fmt.Errorf("%d workers with %d epochs", len(m.GetWorkers()), len(epochs))
	}
	list := make([]shuffle.Producer, len(m.GetAttempts()))
	for i, name := range m.GetAttempts() {
		holder := m.GetHolders()[i]
		if int(holder) >= len(m.GetWorkers()) {
			return fmt.Errorf("producer %s is held by worker %d of %d", name, holder, len(m.GetWorkers()))
		}
		list[i] = shuffle.Producer{Attempt: name, Worker: m.GetWorkers()[holder], Epoch: epochs[holder]}
	}
	of, total := map[int][]shuffle.Producer{}, 0
	for _, x := range m.GetExchanges() {
		if total += len(x.GetAttempts()); total > api.MaxProducers {
			return fmt.Errorf("stage %d reads more than %d outputs", m.GetStage(), api.MaxProducers)
		}
		wrote := make([]shuffle.Producer, len(x.GetAttempts()))
		for i, at := range x.GetAttempts() {
			if int(at) >= len(list) {
				return fmt.Errorf("exchange %d is written by producer %d of %d", x.GetExchange(), at, len(list))
			}
			wrote[i] = list[at]
		}
		of[int(x.GetExchange())] = wrote
	}
	j.follow(j.producers[int(m.GetStage())].of, of, m.GetOwn())
	j.producers[int(m.GetStage())] = producers{m.GetVersion(), of}
	return nil
}

// follow tells running readers of the outputs that have another holder in a new list. own is this worker's address.
func (j *job) follow(before, after map[int][]shuffle.Producer, own string) {
	for exchange, list := range before {
		for i, from := range list[:min(len(list), len(after[exchange]))] {
			if to := after[exchange][i]; to.Attempt == from.Attempt && to != from {
				from.Worker, to.Worker = cmp.Or(from.Worker, own), cmp.Or(to.Worker, own)
				j.attempts.Shuffle.Move(from, to)
			}
		}
	}
}

// start starts an attempt. If the order is invalid, the attempt ends at once.
func (x *executor) start(m *api.StartAttempt) error {
	j, name := x.job, m.GetAttempt()
	if j.running[name] != nil {
		return fmt.Errorf("start attempt %s: it is already running", name)
	}
	task, err := j.task(m)
	omit, unread := api.PlanRecords(m.GetOmit())
	if err = cmp.Or(err, unread); err != nil {
		x.sendEnded(&api.AttemptEnded{Attempt: name, Error: api.ErrorOf(fault.WithClass(fault.Permanent, err))})
		return nil
	}
	r := &running{name: name, label: j.labelOf(name), log: x.newLog(name)}
	spec := attempt.Spec{
		Name: name, Task: *task, Producers: j.producers[task.Stage].of, Quarantined: omit,
		Log:          slog.New(logtext.New(slog.Level(j.GetLogLevel()), r.log.add)),
		SteppedAside: func() {}, // the leader has already ordered the attempts that take its seat
	}
	j.running[name] = r
	ctx := pprof.WithLabels(x.serving, pprof.Labels(stackLabel, r.label))
	r.Running = j.attempts.Start(ctx, j.scheduler, j.Job, spec, func(result plan.Result, err error) {
		select {
		case x.ended <- ended{name, result, err}:
		case <-x.serving.Done():
		}
	})
	return nil
}

// task returns the task of an order. It must belong to the job.
func (j *job) task(m *api.StartAttempt) (*plan.Task, error) {
	t, err := m.GetTask().Plan()
	if err != nil {
		return nil, err
	}
	if t.Stage >= len(j.stages) {
		return nil, fmt.Errorf("a task of stage %d, but there are only %d stages", t.Stage, len(j.stages))
	}
	s := &j.stages[t.Stage]
	if source := j.graph.Nodes[s.Root].Kind == plan.Source; source != (t.Split != nil) || !source && t.Hi > s.Partitions {
		return nil, fmt.Errorf("a task of stage %d, which starts with %v, can't have the split %v and the partitions [%d, %d)",
			t.Stage, &j.graph.Nodes[s.Root], t.Split, t.Lo, t.Hi)
	}
	if known := j.producers[t.Stage].version; known < m.GetProducers() {
		return nil, fmt.Errorf("a task needs version %d of its producers, but this executor has version %d", m.GetProducers(), known)
	}
	return t, nil
}

// stop cancels an attempt. If it is not running, it has ended meanwhile, and the agent will soon hear of it.
func (x *executor) stop(m *api.StopAttempt) {
	r := x.job.running[m.GetAttempt()]
	if r != nil {
		r.Stop(fault.WithClass(fault.Cancelled, errors.New(m.GetReason())))
	}
}

// end reports the end of an attempt to the agent.
func (x *executor) end(e ended) {
	r := x.job.running[e.name]
	delete(x.job.running, e.name)
	r.log.end()
	if calls := r.Progress.Calls.Load(); calls != r.calls { // the agent's metrics count the calls of failed attempts, too
		last := &api.ProgressReport{Attempts: []*api.AttemptProgress{{Attempt: e.name, Calls: api.CallCountsOf(calls)}}}
		x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Progress{Progress: last}})
	}
	if counted := r.newCounters(); counted != nil && e.err != nil { // a result has its own
		last := &api.ProgressReport{Counted: []*api.AttemptCounters{counted}}
		x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Progress{Progress: last}})
	}
	m := &api.AttemptEnded{Attempt: e.name}
	if e.err == nil {
		failpoint.Pass(failpoint.ExecutorCommitted)
		m.Result = api.ResultOf(&e.result)
	} else {
		m.Error = api.ErrorOf(x.job.explain(e.err))
	}
	x.sendEnded(m)
}

func (x *executor) sendEnded(m *api.AttemptEnded) {
	x.reportTraffic() // the job may end with this attempt
	x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Ended{Ended: m}})
}

// explain adds advice to an error: where to free space if a disk is full, how to ship a missing file, or what the sandbox hides. The class
// stays the same, because another worker may have space.
func (j *job) explain(err error) error {
	if fault.IsDiskFull(err) {
		return fmt.Errorf("%w: free space for intermediate data in %s on this worker", err, j.Dir)
	}
	if advice := missingFile(err); advice != "" {
		return fmt.Errorf("%w%s", err, advice)
	}
	return confine.Explain(err)
}

// starvedAfter is how long an attempt without progress must wait for a core before the missing core explains that.
// Attempts that take turns on a core wait for seconds.
const starvedAfter = time.Minute

// isStarved reports whether the attempt has been waiting for a core for a long time.
func (r *running) isStarved(now time.Time) bool {
	turns, waits := r.Coroutine.Turns()
	if turns != r.turns || r.since.IsZero() {
		r.turns, r.since = turns, now
	}
	return waits && now.Sub(r.since) > starvedAfter
}

// newCounters returns the attempt's counters, or nil if the agent knows them.
func (r *running) newCounters() *api.AttemptCounters {
	counters := api.CountersOf(r.Progress.Counters())
	if maps.Equal(counters, r.counters) {
		return nil
	}
	return &api.AttemptCounters{Attempt: r.name, Counters: counters}
}

// countedBytes is approximately how many bytes of counters one report carries.
const countedBytes = 4 << 20

// changedCounters returns the counters that the agent does not know. If they are too large, it chooses some at random.
func (j *job) changedCounters() (changed []*api.AttemptCounters) {
	size := 0
	for _, r := range j.running {
		if size > countedBytes {
			break
		}
		if counted := r.newCounters(); counted != nil {
			changed = append(changed, counted)
			size += proto.Size(counted)
		}
	}
	return changed
}

// report tells the agent which attempts have made progress since the last report. It includes those that wait for
// memory or a core, because they depend on the progress of others.
func (x *executor) report(now time.Time) {
	if x.job == nil {
		return
	}
	report := &api.ProgressReport{}
	for _, r := range x.job.running {
		rows, bytes, ticks, calls := r.Progress.Rows.Load(), r.Progress.Bytes.Load(), r.Progress.Ticks.Load(), r.Progress.Calls.Load()
		if rows != r.reported.Rows || bytes != r.reported.Bytes || ticks != r.ticks || calls != r.calls ||
			r.Progress.Waits.Load() || r.isStarved(now) || x.job.attempts.Program.Opening() {
			report.Attempts = append(report.Attempts, &api.AttemptProgress{
				Attempt: r.name, Rows: rows, Bytes: bytes, FileBytes: r.Progress.FileBytes.Load(), Calls: api.CallCountsOf(calls),
			})
		}
	}
	report.Counted = x.job.changedCounters()
	if len(report.Attempts)+len(report.Counted) == 0 || !x.out.addProgress(report) {
		return
	}
	for _, m := range report.Counted {
		x.job.running[m.Attempt].counters = m.Counters
	}
	for _, p := range report.Attempts {
		r := x.job.running[p.Attempt]
		r.reported.Rows, r.reported.Bytes, r.ticks, r.calls = p.Rows, p.Bytes, r.Progress.Ticks.Load(), p.GetCalls().Plan()
	}
}

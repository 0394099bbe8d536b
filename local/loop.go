package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/auth/mask"
	"fletch/internal/control/advice"
	"fletch/internal/control/planlog"
	"fletch/internal/plan"
	"fletch/internal/sys/machine"
	"fletch/master/schedule"
	"fletch/master/state"
	"fletch/report"
	"fletch/shuffle"
	"fletch/worker/attempt"
)

// loop is the goroutine that owns the job's state. It applies commands, performs the job's next actions, starts attempts
// and handles their ends.
type loop struct {
	*prepared
	machine       *state.Machine
	taskScheduler *schedule.Scheduler
	scheduler     *coro.Scheduler
	attempts      *attempt.Job
	onProgress    func(report.Job)
	started       time.Time
	meter         *machine.Meter

	number  uint64 // of the next attempt
	running map[state.AttemptID]*attempt.Running
	reads   map[state.AttemptID]attempt.Spec // of the running attempts
	freeing sync.WaitGroup                   // frees the space of what has been read for the last time
	ended   chan ended                       // capacity for every running attempt; never closed
	causes  map[state.AttemptID]error        // of the failed attempts
	history advice.History
	logged  map[string]bool // the texts of events that are in the log, and that the progress need not repeat

	producers map[int]producers // by stage

	stepErr error // why a step has failed the job

	slots   int           // for attempts that compute or wait for memory
	storing atomic.Int32  // attempts that only wait until their parts are stored
	stores  chan struct{} // says that another attempt waits for a store; capacity 1, never closed
}

// ended is the outcome of an attempt.
type ended struct {
	id     state.AttemptID
	result plan.Result
	err    error
}

const (
	// worker is the name of the only worker.
	worker = "local"
	// maxStoring is how many attempts may wait for their parts to be stored without taking a slot. With small parts and a distant
	// store, that takes several times as long as writing them.
	maxStoring = 16

	progressEvery = 100 * time.Millisecond
	// unwindWait is how long a cancelled attempt may take to end before it is abandoned.
	unwindWait = 2 * time.Second
)

func (l *loop) loop(ctx context.Context) error {
	l.storeWatch.take(ctx) // the job did not exist yet
	err := l.apply(state.Submit{ID: l.id, Graph: l.graph, Splits: l.splits, Plan: l.plan, Settings: l.settings(), At: time.Now()})
	ticks := time.NewTicker(progressEvery)
	defer ticks.Stop()
	cancelled := ctx.Done()
	for err == nil && !l.job().Status.Ended() {
		for _, source := range l.job().Releasable() {
			l.steps.EndPlan(source)
		}
		if l.job().NextAction != state.NoAction {
			err = l.performAction(ctx)
			continue
		}
		wake := l.assign(ctx)
		select {
		case e := <-l.ended:
			err = l.end(ctx, e)
		case <-wake:
		case <-l.stores:
		case <-ticks.C:
			l.meter.Sample()
			err = l.noteOutages(ctx)
			l.show()
		case <-cancelled:
			cancelled = nil
			err = l.apply(state.Cancel{Job: l.id, Reason: context.Cause(ctx).Error(), At: time.Now(), Running: l.unfinished()})
		}
	}
	l.unwind()
	l.meter.Sample()
	l.show()
	if err != nil {
		return err
	}
	return l.outcome(ctx)
}

// outcome returns why the job did not succeed. If the error of an attempt or the cause of ctx ended the job, it returns
// that error itself, so that callers find what it wraps.
func (l *loop) outcome(ctx context.Context) error {
	job := l.job()
	switch {
	case l.stepErr != nil:
		return l.stepErr
	case job.Failure != nil && l.causes[job.Failure.Attempt] != nil:
		return l.causes[job.Failure.Attempt]
	case job.Status == state.Cancelled:
		return fault.WithClass(fault.Cancelled, context.Cause(ctx))
	}
	return job.Err()
}

func (l *loop) job() *state.Job { return l.machine.Job(l.id) }

func (l *loop) apply(c state.Command) error {
	_, err := l.machine.Apply(c)
	return err
}

// performAction performs the job's next action.
func (l *loop) performAction(ctx context.Context) error {
	job := l.job()
	switch job.NextAction {
	case state.ActionPlan:
		return l.apply(planlog.New().Next(job, time.Now()))
	case state.ActionCommit:
		return l.apply(state.Publish{Job: l.id, At: time.Now()})
	default:
		end := l.commit(ctx, job)
		return errors.Join(l.noteOutages(ctx), l.apply(end))
	}
}

// assign starts and stops attempts. The returned channel fires when a failed task may be tried again. It is nil if none
// waits.
func (l *loop) assign(ctx context.Context) <-chan time.Time {
	now := time.Now()
	l.taskScheduler.SetSlots(worker, l.slots+min(int(l.storing.Load()), maxStoring)+l.attempts.Pool.Aside())
	d := l.taskScheduler.Assign(l.machine.Active(), schedule.Args{Now: now, Term: 1, Next: l.number})
	for _, s := range d.Starts {
		l.start(ctx, s)
	}
	for _, s := range d.Stops {
		l.running[s.Attempt].Stop(s.Cause)
	}
	if d.Wake.IsZero() {
		return nil
	}
	return time.After(d.Wake.Sub(now))
}

// start starts an attempt.
func (l *loop) start(ctx context.Context, s schedule.Start) {
	l.number = s.Attempt.Number + 1
	spec := attempt.Spec{
		Name: s.Attempt.String(), Task: s.Task,
		Producers: l.producersOf(s.Task.Stage), Quarantined: l.job().QuarantinedRecords(s.Task.Stage, s.Task.Index),
		Log: l.config.Log.With("job", l.id, "stage", s.Attempt.Stage, "task", s.Attempt.Task, "attempt", s.Attempt.Number),
	}
	var stores int32
	spec.Storing = func() {
		stores++
		l.storing.Add(1)
		l.slotFreed()
	}
	spec.SteppedAside = l.slotFreed
	l.reads[s.Attempt] = spec
	release := func() {}
	if s.MemoryBytes > 0 {
		release = l.attempts.Ledger.Reserve(s.MemoryBytes, false)
	}
	l.running[s.Attempt] = l.attempts.Start(context.WithoutCancel(ctx), l.scheduler, l.id, spec, func(result plan.Result, err error) {
		release()
		l.storing.Add(-stores)
		l.ended <- ended{s.Attempt, result, err}
	})
}

// slotFreed wakes the loop, because an attempt waits for a store and fills no slot meanwhile.
func (l *loop) slotFreed() {
	select {
	case l.stores <- struct{}{}:
	default:
	}
}

// end applies the outcome of an attempt.
func (l *loop) end(ctx context.Context, e ended) error {
	spec, ordered := l.reads[e.id], l.running[e.id].Ordered
	delete(l.running, e.id)
	delete(l.reads, e.id)
	l.taskScheduler.End(e.id)
	if j := l.job(); errors.Is(e.err, plan.ErrLost) && j.Fence(e.id) == nil && j.Stages[e.id.Stage].Connector != "" {
		return l.apply(l.replan(ctx, l.failure(e, ordered)))
	}
	if e.err != nil {
		e.err = l.ofTempDir(e.err)
		l.causes[e.id] = e.err
		if class := fault.ClassOf(e.err); class == fault.Retryable || class == fault.FetchFailed {
			l.config.Log.Warn("an attempt failed", "attempt", e.id, "class", class, "error", e.err)
		}
		f := l.failure(e, ordered)
		if f.Damaged && l.job().Fence(e.id) == nil {
			return l.apply(l.replan(ctx, f))
		}
		return ignoreStale(l.apply(f))
	}
	err := l.apply(state.Commit{Attempt: e.id, Result: masked(e.result), At: time.Now()})
	if err == nil {
		l.free(&spec)
	}
	return ignoreStale(err)
}

// free frees the space of what a committed attempt has read, if nothing needs it any more.
func (l *loop) free(spec *attempt.Spec) {
	task := &spec.Task
	if plan.StripeOf(task).Of > 0 {
		return // other tasks read the same partition
	}
	for _, other := range l.reads {
		if other.Task.Stage == task.Stage && other.Task.Index == task.Index {
			return // it still reads
		}
	}
	for _, x := range plan.LastRead(l.graph, l.stages, &l.stages[task.Stage]) {
		l.freeing.Go(func() { l.attempts.Shuffle.Free(spec.Producers[x], x, task.Lo, task.Hi) })
	}
}

// ofTempDir makes errors of the directory for intermediate data permanent, because every attempt needs that directory.
func (l *loop) ofTempDir(err error) error {
	class, dir := fault.ClassOf(err), l.attempts.TempDir
	if fault.IsDiskFull(err) {
		return fault.WithClass(fault.Permanent, fmt.Errorf("%w: free space in %s, or choose another directory for intermediate data (--tmp)", err, l.config.TempDir))
	}
	if class != fault.Retryable && class != fault.FetchFailed {
		return err
	}
	if _, gone := os.Stat(dir); errors.Is(gone, fs.ErrNotExist) {
		return fault.WithClass(fault.Permanent, fmt.Errorf("the directory for intermediate data, %s, was removed while the job ran: %w", dir, err))
	}
	return err
}

// ignoreStale drops the error of a command that came too late. That is not a failure of the loop.
func ignoreStale(err error) error {
	if fault.ClassOf(err) == fault.Fenced {
		return nil
	}
	return err
}

// failure describes a failed attempt, with the producers whose blocks it could not read.
func (l *loop) failure(e ended, ordered time.Time) state.Fail {
	f := state.Fail{Attempt: e.id, Class: fault.ClassOf(e.err), Message: mask.Own().Text(e.err.Error()), Damaged: errors.Is(e.err, plan.ErrDamaged), At: time.Now(), Ordered: ordered}
	if lost, ok := errors.AsType[*shuffle.LostError](e.err); ok {
		for _, attempt := range lost.Attempts {
			if id, err := state.ParseAttemptID(attempt); err == nil {
				f.Lost = append(f.Lost, id)
			}
		}
	}
	if f.Ends(l.job()) {
		f.Running = l.unfinished()
	}
	return f
}

// unfinished returns the running attempts, for a command that ends the job.
func (l *loop) unfinished() (all []state.Ordered) {
	for _, id := range slices.SortedFunc(maps.Keys(l.running), state.AttemptID.Compare) {
		r := l.running[id]
		all = append(all, state.Ordered{Attempt: id, At: r.Ordered, Rows: r.Progress.Rows.Load(), Bytes: r.Progress.Bytes.Load(), Calls: r.Progress.Calls.Load()})
	}
	return all
}

// unwind cancels the running attempts and waits for them. Those that do not end in time are abandoned.
func (l *loop) unwind() {
	for _, r := range l.running {
		r.Stop(context.Canceled)
	}
	late := time.NewTimer(unwindWait)
	defer late.Stop()
	for len(l.running) > 0 {
		select {
		case e := <-l.ended:
			delete(l.running, e.id)
		case <-late.C:
			return
		}
	}
}

func (l *loop) show() {
	if l.onProgress != nil {
		j := l.view()
		j.Events = slices.DeleteFunc(j.Events, func(e report.Event) bool { return l.logged[e.Text] })
		l.onProgress(j)
	}
}

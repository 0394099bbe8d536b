package local

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/base/sys/machine"
	"fletch/internal/driver/control/advice"
	"fletch/internal/driver/control/planlog"
	"fletch/master/schedule"
	"fletch/master/state"
	"fletch/report"
	"fletch/worker/attempt"
)

// loop is the goroutine that owns the job's state. It applies commands, performs the job's next actions, starts attempts
// and handles their ends.
type loop struct {
	*prepared
	machine       *state.Machine
	taskScheduler *schedule.Scheduler
	coroutines    *coro.Scheduler
	attempts      *attempt.Job
	meter         *machine.Meter

	nextAttempt uint64
	running     map[state.AttemptID]*attempt.Running
	reads       map[state.AttemptID]attempt.Spec // of the running attempts
	freeing     sync.WaitGroup                   // frees the space of what has been read for the last time
	freed       freed
	ended       chan ended                // capacity for every running attempt; never closed
	causes      map[state.AttemptID]error // of the failed attempts
	history     advice.History
	logged      map[string]bool // the texts of events that are in the log, and that the progress need not repeat

	producers map[int]producers // by stage

	stepErr error // why a step has failed the job

	slots    int           // for attempts that compute or wait for memory
	storing  atomic.Int32  // attempts that only wait until their parts are stored
	freeSlot chan struct{} // says that another attempt waits for a store; capacity 1, never closed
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

func newLoop(p *prepared, attempts *attempt.Job) (*loop, error) {
	capacity := p.config.capacity()
	coroutines, err := coro.New(coro.Config{
		Runners: p.config.Parallelism,
		IO:      max(16, 4*runtime.GOMAXPROCS(0)) + capacity.aside,
		Grace:   100 * time.Millisecond, // short, because unwind has already waited
	})
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	l := &loop{
		prepared:      p,
		machine:       state.New(),
		taskScheduler: schedule.New(),
		coroutines:    coroutines,
		attempts:      attempts,
		meter:         machine.NewMeter(),
		running:       map[state.AttemptID]*attempt.Running{},
		reads:         map[state.AttemptID]attempt.Spec{},
		ended:         make(chan ended, capacity.slots+maxStoring+capacity.aside+p.callTasks()),
		freed:         freed{stages: map[int]bool{}},
		causes:        map[state.AttemptID]error{},
		history:       advice.History{MemoryBytes: p.config.MemoryBytes / 50}, // the number of attempts has no limit
		logged:        map[string]bool{},
		producers:     map[int]producers{},
		slots:         capacity.slots,
		freeSlot:      make(chan struct{}, 1),
	}
	l.taskScheduler.Put(schedule.Worker{
		ID:          worker,
		Slots:       capacity.slots,
		NoExtra:     true, // assign adds slots while attempts wait
		Universal:   true,
		MemoryBytes: p.config.MemoryBytes,
	})
	attempts.Ledger.SetTotal(p.config.MemoryBytes, l.limitMemory)
	l.record()
	return l, nil
}

// run runs the coroutines and handles events until the job has ended.
func (l *loop) run(ctx context.Context) (report.Job, error) {
	// The loop cancels the attempts one by one, so their scheduler outlives ctx.
	serving, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	var g errgroup.Group
	g.Go(func() error { return l.coroutines.Run(serving) })
	err := l.handleEvents(ctx)
	l.freeing.Wait()
	stop(errors.New("the job has ended"))
	stuck := g.Wait()
	if s, ok := errors.AsType[*coro.StuckError](stuck); ok && err != nil {
		stuck = nil
		l.config.Log.Warn("functions did not return and are left behind", "attempts", slices.Compact(s.Names))
	}
	return l.summary(), errors.Join(err, stuck)
}

// handleEvents submits the job to the state machine, and drives it to its end, as a cluster's leader does.
func (l *loop) handleEvents(ctx context.Context) error {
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
		case <-l.freeSlot:
		case <-ticks.C:
			l.meter.Sample()
			err = l.noteOutages(ctx)
			l.show()
		case <-cancelled:
			cancelled = nil
			err = l.apply(state.Cancel{
				Job: l.id, Reason: context.Cause(ctx).Error(), At: time.Now(),
				Running: l.unfinished(), Counters: l.counters(),
			})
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

// performAction does what the job needs besides attempts: it plans a stage, decides to publish, or publishes.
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
	d := l.taskScheduler.Assign(l.machine.Active(), schedule.Args{Now: now, Term: 1, Next: l.nextAttempt})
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

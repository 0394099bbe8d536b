package local

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/master/schedule"
	"fletch/master/state"
	"fletch/shuffle"
	"fletch/worker/attempt"
)

// ended is the outcome of an attempt.
type ended struct {
	id     state.AttemptID
	result plan.Result
	err    error
}

// newAttempts returns what the job's attempts share. On a cluster, each executor makes the same.
func (p *prepared) newAttempts(tempDir string, blocks *shuffle.Store, outputs map[int]publish.Output) *attempt.Job {
	capacity := p.config.capacity()
	return &attempt.Job{
		Program:      p.job.Program().Reordered(p.stages),
		Graph:        plan.Reordered(p.graph, p.stages),
		Stages:       p.stages,
		Outputs:      outputs,
		SinkID:       p.steps.SinkID,
		Shuffle:      blocks,
		Memory:       memory.NewGoAllocator(),
		Pool:         budget.NewPool(capacity.poolBytes, capacity.seats, capacity.seats),
		TempDir:      tempDir,
		MaxLineBytes: p.config.MaxLineBytes,
		MaxFailed:    p.config.MaxFailedRecords,
		Check:        p.config.Check,
		FewParts:     p.config.Partitions == 0,
		Limits:       ratelimit.Local(),
		OneProcess:   true,
	}
}

func (l *loop) start(ctx context.Context, s schedule.Start) {
	l.nextAttempt = s.Attempt.Number + 1
	spec := attempt.Spec{
		Name:        s.Attempt.String(),
		Task:        s.Task,
		Producers:   l.producersOf(s.Task.Stage),
		Quarantined: l.job().QuarantinedRecords(s.Task.Stage, s.Task.Index),
		Log:         l.config.Log.With("job", l.id, "stage", s.Attempt.Stage, "task", s.Attempt.Task, "attempt", s.Attempt.Number),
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
	done := func(result plan.Result, err error) {
		release()
		l.storing.Add(-stores)
		l.ended <- ended{s.Attempt, result, err}
	}
	l.running[s.Attempt] = l.attempts.Start(context.WithoutCancel(ctx), l.coroutines, l.id, spec, done)
}

// slotFreed wakes the loop, because an attempt waits for a store and fills no slot meanwhile.
func (l *loop) slotFreed() {
	select {
	case l.freeSlot <- struct{}{}:
	default:
	}
}

// end applies the outcome of an attempt.
func (l *loop) end(ctx context.Context, e ended) error {
	spec, r := l.reads[e.id], l.running[e.id]
	delete(l.running, e.id)
	delete(l.reads, e.id)
	l.taskScheduler.End(e.id)
	if e.err != nil {
		return l.fail(ctx, e, r)
	}
	if err := l.apply(state.Commit{Attempt: e.id, Result: masked(e.result), At: time.Now()}); err != nil {
		return ignoreStale(err)
	}
	l.free(&spec)
	return nil
}

// fail applies the failure of an attempt. If its input is lost or damaged, the source is planned again.
func (l *loop) fail(ctx context.Context, e ended, r *attempt.Running) error {
	job := l.job()
	counts := job.Fence(e.id) == nil
	if counts && errors.Is(e.err, plan.ErrLost) && job.Stages[e.id.Stage].Connector != "" {
		return l.apply(l.replan(ctx, l.failure(e, r)))
	}
	e.err = l.ofTempDir(e.err)
	l.causes[e.id] = e.err
	if class := fault.ClassOf(e.err); class == fault.Retryable || class == fault.FetchFailed {
		l.config.Log.Warn("an attempt failed", "attempt", e.id, "class", class, "error", e.err)
	}
	f := l.failure(e, r)
	if counts && len(f.Lost) > 0 {
		l.freed.addTo(&f, job)
	}
	if counts && f.Damaged {
		return l.apply(l.replan(ctx, f))
	}
	return ignoreStale(l.apply(f))
}

// ofTempDir makes errors of the directory for intermediate data permanent, because every attempt needs that directory.
func (l *loop) ofTempDir(err error) error {
	class, dir := fault.ClassOf(err), l.attempts.TempDir
	if fault.IsDiskFull(err) {
		return fault.Permanentf("%w: free space in %s, or choose another directory for intermediate data (--tmp)", err, l.config.TempDir)
	}
	if class != fault.Retryable && class != fault.FetchFailed {
		return err
	}
	if _, gone := os.Stat(dir); errors.Is(gone, fs.ErrNotExist) {
		return fault.Permanentf("the directory for intermediate data, %s, was removed while the job ran: %w", dir, err)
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
func (l *loop) failure(e ended, r *attempt.Running) state.Fail {
	f := state.Fail{
		Attempt: e.id,
		Class:   fault.ClassOf(e.err),
		Message: mask.Own().Text(e.err.Error()),
		Ending:  state.EndingOf(e.err),
		Damaged: errors.Is(e.err, plan.ErrDamaged),
		At:      time.Now(),
		Ordered: r.Ordered,
	}
	if lost, ok := errors.AsType[*shuffle.LostError](e.err); ok {
		for _, attempt := range lost.Attempts {
			if id, err := state.ParseAttemptID(attempt); err == nil {
				f.Lost = append(f.Lost, id)
			}
		}
	}
	if f.Ends(l.job()) {
		f.Running = l.unfinished()
		f.Counters = l.counters(state.Counted{Attempt: e.id, Counters: r.Progress.Counters(), Ended: true})
	}
	return f
}

// unfinished returns the running attempts, for a command that ends the job.
func (l *loop) unfinished() (all []state.Ordered) {
	for _, id := range slices.SortedFunc(maps.Keys(l.running), state.AttemptID.Compare) {
		r := l.running[id]
		all = append(all, state.Ordered{
			Attempt: id,
			At:      r.Ordered,
			Rows:    r.Progress.Rows.Load(),
			Bytes:   r.Progress.Bytes.Load(),
			Calls:   r.Progress.Calls.Load(),
		})
	}
	return all
}

// counters returns the job's counters for a command that ends it. They include the running attempts, and others.
func (l *loop) counters(others ...state.Counted) map[string]int64 {
	attempts := others
	for id, r := range l.running {
		attempts = append(attempts, state.Counted{Attempt: id, Counters: r.Progress.Counters()})
	}
	return mask.Own().Counters(l.job().Counters(attempts...))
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

// masked returns a result without the secrets that fletch run has named. On a cluster, the worker's agent does this.
func masked(r plan.Result) plan.Result {
	secrets := mask.Own()
	if secrets == nil {
		return r
	}
	r.Counters = secrets.Counters(r.Counters)
	r.Tallies = r.Tallies.Masked(secrets.Text)
	for i := range r.Frequent {
		r.Frequent[i].Key = secrets.Text(r.Frequent[i].Key)
	}
	if r.Quarantine != nil {
		r.Quarantine.First = secrets.Text(r.Quarantine.First)
	}
	return r
}

package worker

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"fletch/internal/base/sys/durable"
)

// Shutdown starts a graceful shutdown, in which running attempts get the given time. After that, Run returns nil. Any goroutine may call it.
//
// Unless it is Ephemeral, a worker expects to be restarted. So it finishes its attempts, writes its outputs to disk, and tells the leader. The leader waits
// for the next process as long as for a silent worker, and then runs the lost tasks on other workers.
func (w *Worker) Shutdown(within time.Duration) {
	select {
	case w.shutdownWithin <- within:
	default: // another call has just asked for the same
	}
}

// beginShutdown starts leaving, with a restart in mind. The worker still runs attempts that the leader orders before it learns of the shutdown:
// refusing them would count as failures.
func (a *agent) beginShutdown(within time.Duration) {
	if a.config.Ephemeral {
		a.leaveForGood(within)
		return
	}
	a.leaving.shutdown = true
	a.leave(within)
}

// checkShutdown advances a shutdown. The worker exits once its restart state is saved and the leader knows.
func (a *agent) checkShutdown(now time.Time) {
	l := &a.leaving
	alone := a.link.leader.Load() == nil
	switch {
	case !l.savedAt.IsZero():
		l.over = alone || now.Sub(l.savedAt) >= a.config.waits.release
	case l.frozen: // until the state is saved
		if now.Sub(l.by) > a.config.waits.save+a.config.waits.release { // a write that hangs in the kernel ignores its deadline
			a.saved(errSaveTimeout)
		}
	case alone && a.empty():
		l.over = true
	case !now.Before(l.by), len(a.attempts) == 0 && (alone || len(a.outcomes.list) == 0):
		a.save()
	}
}

// save freezes the worker and writes its restart state. Later orders are ignored: the leader repeats them to the next process. Running attempts run
// again on other workers, which does not count as a failure.
func (a *agent) save() {
	a.leaving.frozen = true
	for name, t := range a.attempts {
		delete(a.attempts, name)
		delete(t.job.attempts, name)
		t.job.waiting = nil
	}
	state, err := a.restartState()
	jobs := slices.Collect(maps.Values(a.jobs))
	late := a.leaving.by.Add(a.config.waits.save)
	a.group.Go(func() error {
		ctx, cancel := context.WithDeadlineCause(a.ctx, late, errSaveTimeout)
		defer cancel()
		if err == nil {
			err = state.write(ctx, a.dir.work(), jobs)
		}
		a.post(func() { a.saved(err) })
		return nil
	})
}

var errSaveTimeout = errors.New("the disk is too slow")

// write writes the outputs of jobs to disk, and then the state that lists them.
func (state *restartState) write(ctx context.Context, work string, jobs []*job) error {
	for _, j := range jobs {
		outputs, err := j.outputs.persist(ctx)
		if err != nil {
			return err
		}
		state.Jobs = append(state.Jobs, savedJob{Job: j.order.GetJob(), Dir: filepath.Base(j.dir), Outputs: outputs})
	}
	return durable.Write(restartFile(work), state)
}

// saved handles the result of save: it tells the leader that the outputs are saved, or that they are lost.
func (a *agent) saved(err error) {
	l := &a.leaving
	if !l.shutdown { // the save has timed out before
		return
	}
	if err != nil {
		a.config.Log.Warn("could not keep this worker's outputs: they have to be made again", "error", err)
		l.shutdown, l.by, l.exitBy = false, time.Now(), time.Now().Add(a.config.waits.release)
		return
	}
	a.config.Log.Info("ending, this worker's outputs are kept for its next process", "outputs", len(a.held))
	l.savedAt = time.Now()
	a.link.wake()
}

package steps

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// Hold is how a job holds what it has staged.
type Hold int

// The holds. A connector makes no difference between the last two.
const (
	Leased Hold = iota // it lasts while the job renews its lease
	Kept               // it is durable, and any process can commit it, but another job may still take over
	Pinned             // it is kept, and stays until Cleanup
)

// Renew renews the job's leases. The caller repeats it every plan.RunSpec.RenewEvery from the start of Begin until the
// job has ended.
func (j *Job) Renew(ctx context.Context) error {
	r, err := j.open(ctx)
	if err != nil {
		return err
	}
	// One system that is down must not let the leases in the others expire.
	ctx, cancel := context.WithTimeout(ctx, j.Graph.Run.Lease/2)
	defer cancel()
	sinks := j.sinks()
	errs := make([]error, len(sinks)+1)
	var renewing sync.WaitGroup
	for i, n := range sinks {
		if n.WritesFiles() || j.Program != nil {
			renewing.Go(func() { errs[i] = named(n, r.sink(n).Renew(ctx, Leased)) })
		}
	}
	if r.record != nil {
		errs[len(sinks)] = r.unlessOptional(r.record.Renew(ctx))
	}
	renewing.Wait()
	return errors.Join(errs...)
}

// TakesOver reports whether the listing has found a job whose lease has expired. That one may only be frozen, and still
// hold its locks.
func (j *Job) TakesOver(ctx context.Context) bool {
	r, err := j.open(ctx)
	return err == nil && len(r.Dead) > 0
}

// ExplainTakeover adds to the error of a job that has begun that another one has taken over its run, if so. That is
// usually why it has failed.
func (j *Job) ExplainTakeover(ctx context.Context, err error) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	r, failed := j.open(ctx)
	if failed != nil || r.record == nil || j.optional() || errors.Is(err, runs.ErrNotHeld) {
		return err
	}
	if held, failed := r.record.Held(ctx); failed == nil && held == nil {
		return fmt.Errorf("%w, because this one has not renewed its lease: repeat the command to see the run's result: %w",
			runs.ErrNotHeld, err)
	}
	return err
}

// maxTakeovers bounds how often an output is found free, and then reserved by yet another job.
const maxTakeovers = 3

// begin begins a sink. If another job has reserved its output, it waits to see whether that job's lease expires.
func (r *run) begin(ctx context.Context, n *plan.Node) error {
	for tries := 0; ; tries++ {
		err := r.sink(n).Begin(ctx)
		reserved, _ := errors.AsType[*leases.ReservedError](err)
		if reserved == nil || !n.WritesFiles() || tries == maxTakeovers {
			return err
		}
		stop := r.announce(reserved.Holder)
		free, failed := publish.TakeOver(ctx, *n.Sink)
		if stop(); !free {
			return errors.Join(failed, err)
		}
	}
}

// RenewOutput is Sink.Renew for an output of files.
func RenewOutput(ctx context.Context, o publish.Output, hold Hold) error {
	switch leased, ok := o.(leases.Leased); {
	case !ok:
		return nil
	case hold != Leased:
		return leased.Keep(hold == Pinned)
	default:
		return leased.Renew(ctx)
	}
}

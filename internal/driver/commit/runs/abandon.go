package runs

import (
	"context"
	"reflect"

	"fletch/internal/base/coord/lease"
)

// Seize makes the job the holder of a run that it is going to abandon, unless that has changed since the snapshot.
// Until Abandon is called, a later job may still finish the run.
func (s *Snapshot) Seize(ctx context.Context, seen *Run, process string) error {
	if seen.Holder != nil {
		if err := s.endLease(ctx, seen.Holder.Job); err != nil {
			return err
		}
	}
	return s.update(ctx, func(c *content) error {
		if c.held(s.Job) != nil {
			return nil
		}
		run := c.find(func(r *Run) bool { return r.Identity == seen.Identity })
		if err := CheckIdle(s.Graph, c.Runs, s.Dead, run); err != nil {
			return err
		}
		if run == nil || !reflect.DeepEqual(run.Outputs, seen.Outputs) {
			return ErrOutdated
		}
		run.Holder = &holder{Job: s.Job, Lease: lease.New(s.Graph.Run.Lease, process), Exclusive: true}
		return nil
	})
}

// Abandon gives up the commits of the run that the job holds. The caller then calls Release. What
// is still staged is removed by the next job that has that output.
func (r Record) Abandon(ctx context.Context) error {
	return r.hold(ctx, func(mine *Run) {
		mine.withdraw()
		mine.Stays, mine.Repair = false, ""
	})
}

// Reset removes the record if it is damaged.
func (r Record) Reset(ctx context.Context) error {
	text, err := r.Store.Load(ctx, r.key())
	if _, damage := parse(text); err != nil || damage == nil {
		return err
	}
	return r.Store.Swap(ctx, r.key(), text, nil)
}

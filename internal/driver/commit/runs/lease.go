package runs

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

func (r Record) leaseKey(job string) string { return r.key() + "." + hash(job) }

// Renew renews the job's lease, if it holds a run.
func (r Record) Renew(ctx context.Context) error {
	key := r.leaseKey(r.Job)
	old, err := r.Store.Load(ctx, key)
	if err != nil {
		return err
	}
	if len(old) > 0 {
		return ignoreConflict(r.Store.Swap(ctx, key, old, []byte(rand.Text())))
	}
	// The first renewal creates the key. It looks before and after, because nothing else would remove it once the job
	// has ended.
	held, err := r.Held(ctx)
	if held != nil {
		if err := ignoreConflict(r.Store.Swap(ctx, key, nil, []byte(rand.Text()))); err != nil {
			return err
		}
		held, err = r.Held(ctx)
	}
	if err != nil || held != nil {
		return err
	}
	return r.endLease(ctx, r.Job)
}

func ignoreConflict(err error) error {
	if errors.Is(err, exec.ErrConflict) {
		return nil
	}
	return err
}

// endLease removes the renewals of a job.
func (r Record) endLease(ctx context.Context, job string) error {
	return retryConflicts(ctx, func() error {
		old, err := r.Store.Load(ctx, r.leaseKey(job))
		if err != nil || len(old) == 0 {
			return err
		}
		return r.Store.Swap(ctx, r.leaseKey(job), old, nil)
	})
}

// leaseOf returns the present lease of a job, which is zero if it holds no run.
func (r Record) leaseOf(ctx context.Context, job string) (l lease.Lease, _ error) {
	c, _, err := r.load(ctx)
	if err != nil || c.held(job) == nil {
		return l, err
	}
	l = c.held(job).Holder.Lease
	beat, err := r.Store.Load(ctx, r.leaseKey(job))
	l.Beat += string(beat)
	return l, err
}

// Snapshot is the record at one moment.
type Snapshot struct {
	Record
	content
	Dead []string // the holders that count as gone
}

// Read reads the record. In its result, all holders count as gone.
func (r Record) Read(ctx context.Context) (s *Snapshot, err error) {
	s = &Snapshot{Record: r}
	s.content, _, err = r.load(ctx)
	for _, run := range s.Runs {
		if run.Holder != nil {
			s.Dead = append(s.Dead, run.Holder.Job)
		}
	}
	return s, err
}

// CheckUnused returns an error if an earlier try had the job's ID. The job would take what that has staged for its own.
func (s *Snapshot) CheckUnused() error {
	isStaged := func(n *plan.Node) bool { return s.HasStaged(publish.OutputID(s.Job, n.ID)) }
	if s.held(s.Job) != nil || slices.ContainsFunc(s.Graph.Sinks(), isStaged) {
		return fault.Permanentf("job ID %s belongs to an earlier try that has not finished: choose another ID", s.Job)
	}
	return nil
}

// Watch finds out which of the holders are gone, and then reads the record again. announce is called for each job that
// it watches, and its result when that is over.
func (s *Snapshot) Watch(ctx context.Context, announce func(job string) (stop func() bool)) (err error) {
	if len(s.Dead) == 0 {
		return nil
	}
	expired := make([]string, len(s.Dead))
	var watching errgroup.Group
	for i, job := range s.Dead {
		watching.Go(func() error {
			defer announce(job)()
			read := func(ctx context.Context) (lease.Lease, error) { return s.leaseOf(ctx, job) }
			seen, err := read(ctx)
			if err != nil || seen == (lease.Lease{}) {
				return err
			}
			gone, err := lease.Expires(ctx, seen, read)
			if gone {
				expired[i] = job
			}
			return err
		})
	}
	if err := watching.Wait(); err != nil {
		return err
	}
	s.Dead = slices.DeleteFunc(expired, func(job string) bool { return job == "" })
	s.content, _, err = s.load(ctx)
	return err
}

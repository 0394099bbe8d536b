// Package leases lets one job at a time hold an output, and another one take over once its lease has expired. The
// outputs of packages publish and object say what is held. Package coord/lease measures the time.
package leases

import (
	"context"

	"fletch/internal/base/coord/lease"
)

// Leased is an output whose location has a Lease. All outputs of package publish are, except those in memory.
type Leased interface {
	// Renew renews the lease. It may be called at any time from another goroutine. If the job has ended, it does nothing.
	Renew(ctx context.Context) error
	// Keep makes the committed parts durable. From then on, any process can adopt the output to publish or abort it, and
	// sweeps spare it. With pin, the lease ends, so that no other job can take over. If a takeover was faster, the error
	// wraps publish.ErrNotStaged. If the output is an io.Closer, the caller must close it when the job has ended.
	Keep(pin bool) error
}

// Place is what one job at a time holds, on a disk or in a store.
type Place interface {
	// Holder returns the job, or an empty string if there is none. The lease is zero unless it can expire.
	Holder(ctx context.Context) (job string, _ lease.Lease, _ error)
	// Evict removes what a job has staged, so that its commit fails. It does nothing if that is pinned, and pinning fails once it has begun.
	Evict(job string) error
}

// TakeOver watches the lease of the job that holds a place, and evicts the job if the lease expires. It reports whether
// the place may be free now.
func TakeOver(ctx context.Context, place Place) (free bool, err error) {
	job, seen, err := place.Holder(ctx)
	if err != nil || seen.Term <= 0 {
		return err == nil && job == "", err
	}
	var holder string
	read := func(ctx context.Context) (is lease.Lease, err error) {
		if holder, is, err = place.Holder(ctx); holder != job {
			is = lease.Lease{}
		}
		return is, err
	}
	expired, err := lease.Expires(ctx, seen, read)
	if expired {
		if err = place.Evict(job); err == nil {
			_, err = read(ctx)
		}
	}
	return err == nil && holder != job, err
}

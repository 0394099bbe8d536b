package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"fletch/internal/coord/lease"
	"fletch/internal/plan"
	"fletch/internal/sys/durable"
)

// Leased is an Output whose location has a Lease. Those of NewOutput and AdoptOutput are, except outputs in memory.
//
// Leased is not an API: it is exported for Fletch's own packages.
type Leased interface {
	// Renew renews the lease. It may be called at any time from another goroutine. If the job has ended, it does nothing.
	Renew(ctx context.Context) error
	// Keep makes the committed parts durable. From then on, AdoptOutput can publish or abort them in any process, also if this one has begun them
	// with NewOutput, and SweepOutput spares them. With pin, the lease ends, so that no other job can take over. If a takeover was faster, the error
	// wraps ErrNotStaged. If the output is an io.Closer, the caller must close it when the job has ended.
	Keep(pin bool) error
}

// leasedPlace is what one job at a time holds, on a disk or in a store.
type leasedPlace interface {
	// Holder returns the job, or an empty string if there is none. The lease is zero unless it can expire.
	Holder(ctx context.Context) (job string, _ lease.Lease, _ error)
	// Evict removes what a job has staged, so that its commit fails. It does nothing if that is pinned, and pinning fails once it has begun.
	Evict(job string) error
}

// TakeOver watches the lease of the job that has reserved an output, and revokes the reservation if the lease expires. It reports whether the
// output may be free now. A reservation without a lease stays, and so does one that is pinned.
//
// TakeOver is not an API: it is exported for Fletch's own packages.
func TakeOver(ctx context.Context, loc plan.Location) (free bool, err error) {
	if path, ok := pathOf(loc); ok {
		return takeOverDirectory(ctx, path, loc.ByManifest)
	}
	if o, err := storeOutput("takeover", loc); o != nil || err != nil {
		if place, ok := o.(leasedPlace); ok && err == nil {
			return takeOver(ctx, place)
		}
		return false, err
	}
	_, err = localPath(loc.Path)
	return err == nil, err
}

// takeOverDirectory is TakeOver for an output on a file system, which jobs of both protocols may hold.
func takeOverDirectory(ctx context.Context, path string, byManifest bool) (free bool, _ error) {
	places := []leasedPlace{reservedPath(path)}
	if o, err := reservedByManifest("takeover", path); err != nil {
		return false, err
	} else if o != nil {
		places = append(places, o)
	}
	if byManifest { // jobs that swap don't exclude each other
		all, err := swappingJobs(path)
		if err != nil {
			return false, err
		}
		for _, s := range all {
			places = append(places, s)
		}
	}
	for _, place := range places {
		if free, err := takeOver(ctx, place); err != nil {
			return false, fmt.Errorf("output %s: %w", path, err)
		} else if !free {
			return false, nil
		}
	}
	return true, nil
}

func takeOver(ctx context.Context, place leasedPlace) (free bool, err error) {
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

// Revoke removes what a job has staged, wherever the job runs and even if it is pinned. Once it has returned nil, the job's commit has happened
// or never will.
//
// Revoke is not an API: it is exported for Fletch's own packages.
func Revoke(jobID string, loc plan.Location) error {
	loc.ByManifest = false // the job may have been another version of this one, so both protocols are tried
	if o, err := sharedInStore(jobID, loc); o != nil || err != nil || strings.HasPrefix(loc.Path, memScheme) {
		if o != nil && err == nil {
			err = o.Abort()
		}
		return err
	}
	path, err := localPath(loc.Path)
	if err != nil {
		return err
	}
	if o, err := reservedByManifest(jobID, path); err != nil {
		return err
	} else if o != nil {
		if err := CheckNothingLost(context.Background(), path); err != nil { // or the abort would fence nothing
			return fmt.Errorf("output %s: %w", path, err)
		}
		if err := o.Abort(); err != nil {
			return err
		}
	}
	err = errors.Join(reservationOf(path, jobID).remove(), processStaging(path, jobID).remove())
	if err == nil { // the job may have been stopped between its commit and this sync
		err = durable.SyncDir(filepath.Dir(path))
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("output %s: remove what job %s has staged: %w", path, jobID, err)
	}
	return nil
}

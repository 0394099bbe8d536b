package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
)

// TakeOver watches the lease of the job that has reserved an output, and revokes the reservation if the lease expires. It reports whether the
// output may be free now. A reservation without a lease stays, and so does one that is pinned.
func TakeOver(ctx context.Context, loc plan.Location) (free bool, err error) {
	if path, ok := PathOf(loc); ok {
		return takeOverDirectory(ctx, path, loc.ByManifest)
	}
	o, _, err := locate("takeover", loc)
	if o == nil {
		return err == nil, err
	}
	return leases.TakeOver(ctx, o)
}

// takeOverDirectory is TakeOver for an output on a file system, which jobs of both protocols may hold.
func takeOverDirectory(ctx context.Context, path string, byManifest bool) (free bool, _ error) {
	places := []leases.Place{presentReservation(path)}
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
		if free, err := leases.TakeOver(ctx, place); err != nil {
			return false, fmt.Errorf("output %s: %w", path, err)
		} else if !free {
			return false, nil
		}
	}
	return true, nil
}

// Revoke removes what a job has staged, wherever the job runs and even if it is pinned. Once it has returned nil, the job's commit has happened
// or never will.
func Revoke(jobID string, loc plan.Location) error {
	loc.ByManifest = false // the job may have been another version of this one, so both protocols are tried
	o, path, err := locate(jobID, loc)
	if err = cmp.Or(checkOutput(jobID, loc), err); err != nil || isMemory(loc.Path) {
		return err
	} else if o != nil {
		return o.Abort()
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

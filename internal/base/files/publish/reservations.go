package publish

import (
	"context"
	"fmt"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// Reservations returns the output IDs of the reservations and staging directories that never expire, because they are
// pinned or have no lease. Revoke removes them. Their jobs may still be running.
func Reservations(ctx context.Context, loc plan.Location) (ids []string, err error) {
	if isMemory(loc.Path) || loc.Path == plan.Stdio {
		return nil, nil
	}
	loc.ByManifest = false // as in Revoke
	o, path, err := locate("list", loc)
	if err != nil {
		return nil, err
	} else if o != nil {
		return o.Reservations(ctx)
	}
	if ids, err = lastingStagings(path); err != nil {
		return nil, fmt.Errorf("output %s: look for reservations: %w", path, err)
	}
	if o, err = reservedByManifest("list", path); o == nil {
		return ids, err
	}
	more, err := o.Reservations(ctx)
	return append(ids, more...), err
}

// lastingStagings is Reservations for a directory.
func lastingStagings(path string) (ids []string, _ error) {
	holders, err := vfs.ReadDir(reservationOf(path, "").outer)
	if err != nil && !localfs.IsMissing(err) {
		return nil, err
	}
	for _, holder := range holders {
		if !leases.CanExpire(reservationOf(path, holder.Name()).dir) {
			ids = append(ids, holder.Name())
		}
	}
	all, err := swappingJobs(path)
	for _, s := range all {
		// A directory with a lock is swept once its process has ended.
		if localfs.IsMissing(s.find(tempdir.LockName)) {
			ids = append(ids, s.job)
		}
	}
	return ids, err
}

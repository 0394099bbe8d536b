package publish

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// Between jobs, a directory looks the same whichever protocol has committed it, so each job chooses for itself. What an
// unfinished job has left is always handled by that job's protocol.

// manifestReservation returns the path of the reservation of an output that is committed by manifest.
func manifestReservation(dir string) string {
	return filepath.Join(dir, manifest.StagingName, manifest.ReservationName)
}

// readStaging lists the staging directory of such an output.
func readStaging(dir string) ([]fs.DirEntry, error) {
	localfs.Refresh(dir, dir)
	return vfs.ReadDir(filepath.Join(dir, manifest.StagingName))
}

// hasManifestLeftovers reports whether a commit by manifest is in progress, or has left something.
func hasManifestLeftovers(dir string) bool {
	entries, err := readStaging(dir)
	isOurs := func(e fs.DirEntry) bool { return manifest.IsStagedName(e.Name()) }
	return err == nil && (len(entries) == 0 || slices.ContainsFunc(entries, isOurs))
}

// foreignStaged describes the first entry of the staging directory that is another program's. It returns an empty
// string if there is none.
func foreignStaged(dir string) (reason string, _ error) {
	entries, err := readStaging(dir)
	if err != nil && !localfs.IsMissing(err) {
		return "", err
	}
	for _, e := range entries {
		if e.IsDir() && !manifest.IsStagedName(e.Name()) { // the protocol refuses files, but can't see directories
			return manifest.Foreign(filepath.Join(dir, manifest.StagingName, e.Name())), nil
		}
	}
	return "", nil
}

// reservedByManifest returns a job's view of an output that a commit by manifest may have reserved, or else nil.
func reservedByManifest(jobID, path string) (ManifestOutput, error) {
	entries, err := readStaging(path)
	if err != nil && !localfs.IsUnseen(err) {
		return nil, localfs.OfMachine(fmt.Errorf("output %s: %w", path, err))
	}
	mayBeReserved := func(e fs.DirEntry) bool { // the reservation itself may be hidden
		return e.Name() == manifest.ReservationName || manifest.IsRecordsName(e.Name()) || e.Name() == manifest.LocksName
	}
	if !slices.ContainsFunc(entries, mayBeReserved) {
		return nil, nil
	}
	return newManifestOutput(jobID, path, plan.Location{Path: path})
}

// asStaged returns the location with the protocol under which a job has staged the output. That job may be an earlier
// try, from before the option was added or removed.
func asStaged(jobID string, loc plan.Location) (plan.Location, error) {
	path, ok := PathOf(loc)
	if !ok {
		return loc, nil
	}
	if loc.ByManifest {
		for _, s := range []*staging{processStaging(path, jobID), reservationOf(path, jobID)} {
			if _, err := localfs.LstatCurrent(path, s.dir); err == nil {
				loc.ByManifest = false
			}
		}
		return loc, nil
	}
	o, err := reservedByManifest(jobID, path)
	if o == nil {
		return loc, err
	}
	holder, _, err := o.Holder(context.Background())
	loc.ByManifest = holder == jobID
	return loc, err
}

// clearManifestLeftovers lets a job that swaps follow one that has died while it committed by manifest. It begins and
// aborts a job of that kind, which cleans up after all earlier ones. If one is running, the error is a leases.ReservedError.
// The tombstones can go, because a late part would land in the directory that the swap takes away.
func clearManifestLeftovers(path string, loc plan.Location) error {
	if !hasManifestLeftovers(path) {
		return nil
	}
	loc.Lease = cmp.Or(loc.Lease, time.Minute) // in case this process dies too
	o, err := newManifestOutput("sweep-"+localfs.RandomHex()+"-0", path, loc)
	if err != nil {
		return err
	}
	return o.Clear()
}

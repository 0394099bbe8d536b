package storage

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/internal/files/manifest"
	"fletch/internal/plan"
	"fletch/internal/sys/vfs"
)

// Between jobs, a directory looks the same whichever protocol has committed it, so each job chooses for itself. What an
// unfinished job has left is always handled by that job's protocol.

// manifestReservation returns the path of the reservation of an output that is committed by manifest.
func manifestReservation(dir string) string {
	return filepath.Join(dir, manifest.StagingName, manifest.ReservationName)
}

// readStaging lists the staging directory of such an output. It opens the output first, so that NFS checks its cache.
func readStaging(dir string) ([]fs.DirEntry, error) {
	opened, err := vfs.Open(dir)
	if err != nil {
		return nil, err
	}
	defer opened.Close()
	vfs.Revalidate(opened)
	return vfs.ReadDir(filepath.Join(dir, manifest.StagingName))
}

// hasManifestLeftovers reports whether a commit by manifest is in progress, or has left something. Spark and Hadoop
// have a staging directory of the same name.
func hasManifestLeftovers(dir string) bool {
	entries, err := vfs.ReadDir(filepath.Join(dir, manifest.StagingName))
	isOurs := func(e fs.DirEntry) bool {
		return strings.HasPrefix(e.Name(), manifest.ReservationName) ||
			slices.Contains([]string{manifest.UploadsName, manifest.TurnsName, manifest.MadeName}, e.Name())
	}
	return err == nil && (len(entries) == 0 || slices.ContainsFunc(entries, isOurs))
}

// reservedByManifest returns a job's view of an output that a commit by manifest has reserved, or else nil.
func reservedByManifest(jobID, path string) (*manifestOutput, error) {
	if _, err := vfs.Lstat(manifestReservation(path)); isUnseen(err) {
		return nil, nil
	} else if err != nil {
		return nil, ofMachine(fmt.Errorf("output %s: %w", path, err))
	}
	return newManifestOutput(jobID, path, plan.Location{Path: path})
}

// asStaged returns the location with the protocol under which a job has staged the output. That job may be an earlier
// try, from before the option was added or removed.
func asStaged(jobID string, loc plan.Location) (plan.Location, error) {
	path, ok := pathOf(loc)
	if !ok {
		return loc, nil
	}
	if loc.ByManifest {
		for _, s := range []*staging{processStaging(path, jobID), reservationOf(path, jobID)} {
			if _, err := vfs.Lstat(s.dir); err == nil {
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
// aborts a job of that kind, which cleans up after all earlier ones. If one is running, the error is a ReservedError.
func clearManifestLeftovers(path string, loc plan.Location) error {
	if !hasManifestLeftovers(path) {
		return nil
	}
	loc.Lease = cmp.Or(loc.Lease, time.Minute) // in case this process dies too
	o, err := newManifestOutput("sweep-"+randomHex()+"-0", path, loc)
	if err != nil {
		return err
	}
	if err := o.ManifestOutput.Reserve(false); err != nil {
		return err
	}
	return o.Abort()
}

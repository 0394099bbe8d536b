package publish

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/dirmerge"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// NFS and FUSE replace an open file in two steps, and the second one can fail. An output that is committed by manifest
// then lacks its manifest or its reservation. It must not pass for a new output or a free one: see
// docs/format/output-store.md#lost-files.

var errLost = errors.New("is missing")

// lostLooks is how often a file must be missing before it counts as lost. The pauses last about a second in all.
const lostLooks = 8

// CheckNothingLost returns an error if an output on a file system has lost its manifest or its reservation. It waits
// for a rename that is in progress, and undoes one whose process has died.
func CheckNothingLost(ctx context.Context, dir string) error {
	pauses := backoff.Backoff{First: 10 * time.Millisecond, Max: time.Second}
	for look := 1; ; look++ {
		err := findLost(dir)
		if !errors.Is(err, errLost) || look == lostLooks {
			return err
		}
		if o, err := newManifestOutput("settle", dir, plan.Location{Path: dir}); err == nil {
			o.Settle(ctx) //nolint:errcheck // a reader may lack the permission, and the next look has the result
		}
		if err := pauses.Wait(ctx); err != nil {
			return err
		}
	}
}

func findLost(dir string) error {
	staged, err := ReadStaged(dir)
	damaged := errors.Is(err, manifest.ErrDamagedReservation) // runs abandon must get past that
	if err != nil && !localfs.IsUnseen(err) && !damaged {
		return err
	}
	_, err = localfs.LstatCurrent(dir, filepath.Join(dir, manifest.Name))
	if err != nil && !localfs.IsUnseen(err) {
		return err
	}
	return staged.Lost(dir, !localfs.IsMissing(err))
}

// Lost returns an error if a file is missing that must exist. hasManifest was found after s was read.
func (s StagedState) Lost(dir string, hasManifest bool) error {
	if s.hiddenReservation != "" {
		return hiddenError(manifestReservation(dir), s.hiddenReservation)
	}
	if hasManifest {
		return nil
	}
	entries, err := vfs.ReadDir(dir)
	if err != nil && !localfs.IsUnseen(err) {
		return err
	}
	path := filepath.Join(dir, manifest.Name)
	hasAppeared := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == manifest.Name })
	if hidden := findHidden(dir, entries, manifest.Beginning); hidden != "" && !hasAppeared {
		return hiddenError(path, hidden)
	}
	if r := s.Reservation; r != nil && r.Previous != "" {
		return fault.Permanentf("%s %w, although it was there when job %s began: %s",
			path, errLost, r.Job, manifest.LostAdvice)
	}
	return nil
}

func hiddenError(path, hidden string) error {
	return fault.Permanentf("%s %w, because the file system has hidden it in a rename that failed: "+
		"when no job is running, copy %s to that name", path, errLost, hidden)
}

// findHidden returns the path of the latest hidden file that begins with a text, or an empty string.
func findHidden(dir string, entries []fs.DirEntry, beginning string) (found string) {
	var latest time.Time
	for _, e := range entries {
		if !vfs.IsHidden(e.Name()) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if text, err := vfs.ReadRegular(path, int64(len(beginning))); err != nil || string(text) != beginning {
			continue
		}
		if info, err := vfs.Lstat(path); err == nil && info.ModTime().After(latest) {
			found, latest = path, info.ModTime()
		}
	}
	return found
}

// checkHistoryKept refuses to append to an output whose manifest is gone without a trace. The job would take it for a
// plain directory of files, and could repeat what earlier runs have written. It follows CheckNothingLost, which has
// refreshed the directory.
func checkHistoryKept(path string, loc plan.Location) error {
	if loc.Mode != plan.Append || loc.Consumes != "" { // a job that reads only new files has checked when it listed them
		return nil
	}
	if !localfs.IsRemoved(filepath.Join(path, manifest.Name)) {
		return nil
	}
	files, err := dirmerge.TakeSnapshot(path)
	if err != nil && !localfs.IsMissing(err) {
		return fmt.Errorf("output %s: look at what is there: %w", path, err)
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		// The protocol of stores checks the parts of attempts itself, because they may be those of a first commit.
		base := filepath.Base(name)
		isOurs := manifest.IsSwappedPart(base) || !loc.ByManifest && manifest.IsAttemptPart(base)
		if isOurs && localfs.IsRemoved(filepath.Join(path, manifest.Name)) { // another job may have just made the output
			return manifest.MayNotChange(path, loc.Mode, manifest.Lost(name))
		}
	}
	return nil
}

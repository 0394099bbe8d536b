package steps

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// Shared is a directory of files that the processes of a cluster write together.
type Shared struct {
	ID       string
	Location plan.Location
	// Hidden are paths that no output may overlap if it replaces or extends a directory.
	Hidden []string
}

// Begin reserves and stages the output.
func (s Shared) Begin(context.Context) error {
	if err := s.checkHidden(); err != nil {
		return err
	}
	return publish.Stage(s.ID, s.Location)
}

// Commit publishes the output.
func (s Shared) Commit(_ context.Context, parts, quarantine []plan.Part) error {
	o, err := publish.AdoptOutput(s.ID, s.Location)
	if err == nil {
		err = s.checkHidden()
	}
	if err != nil { // another process may have opened it
		return fmt.Errorf("output %s %w: %w", s.Location.Path, publish.ErrMaybePublished, err)
	}
	return o.Publish(parts, quarantine...)
}

// Renew implements Sink.
func (s Shared) Renew(ctx context.Context, hold Hold) error {
	o, err := publish.AdoptOutput(s.ID, s.Location)
	if err != nil {
		return err
	}
	return RenewOutput(ctx, o, hold)
}

// Cleanup removes the staged files and the reservation.
func (s Shared) Cleanup(context.Context) error {
	o, err := publish.AdoptOutput(s.ID, s.Location)
	if err != nil {
		return err
	}
	return o.Abort()
}

// Staged looks for the staging directories of a cluster's job in this machine's file systems, and reports whether some
// are there, and whether some are not. A file system that is not mounted looks like an empty directory.
func (j *Job) Staged() (some, missing bool) {
	for _, n := range j.sinks() {
		if dir, ok := publish.Directory(n.Sink.Path); ok && n.WritesFiles() {
			seen := publish.SeesStaged(publish.OutputID(j.ID, n.ID), dir, n.Sink.ByManifest)
			some, missing = some || seen, missing || !seen
		}
	}
	return some, missing
}

// CheckVacant returns an error if a cluster's job could not begin its outputs of files as they are now.
func (j *Job) CheckVacant() error {
	var errs []error
	for _, n := range j.sinks() {
		if n.WritesFiles() {
			errs = append(errs, named(n, publish.Vacant(*n.Sink)))
		}
	}
	return errors.Join(errs...)
}

// checkHidden refuses an output that would replace or extend what is hidden from jobs. The sandbox protects those paths
// as well, but its errors would not say why.
func (s Shared) checkHidden() error {
	path, ok := publish.Directory(s.Location.Path)
	if !ok || s.Location.Mode == plan.Create {
		return nil
	}
	for _, hidden := range s.Hidden {
		overlaps, err := contains(path, hidden)
		if err == nil && !overlaps {
			overlaps, err = contains(hidden, path)
		}
		if err != nil {
			return fmt.Errorf("output %s: compare it with the paths that are hidden from jobs: %w", path, err)
		}
		if overlaps {
			return fault.Permanentf("output %s: Fletch hides %s from jobs: choose another output", path, hidden)
		}
	}
	return nil
}

// contains reports whether a path leads to a directory or below it, through any links or mounts. It does not
// if either is missing, or out of the job's reach, as hidden paths may be in the sandbox.
func contains(directory, path string) (bool, error) {
	dir, err := vfs.Stat(directory)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err == nil {
		path, err = vfs.EvalSymlinks(path)
	}
	for ; err == nil && path != "/"; path = filepath.Dir(path) {
		var info fs.FileInfo
		if info, err = vfs.Stat(path); err == nil && vfs.SameFile(dir, info) {
			return true, nil
		}
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, fs.ErrPermission) {
		return false, nil
	}
	return false, err
}

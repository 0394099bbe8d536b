package storage

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"fletch/engine/plan"
	"fletch/internal/durable"
	"fletch/internal/vfs"
)

// keepLateFiles links the files that others have added to the old directory since it was copied. If that fails, it moves the directory out of
// the staging directory, where it would be removed.
func (o *dirOutput) keepLateFiles(old string) error {
	err := errors.Join(o.linkLateFiles(old), durable.SyncDir(o.path))
	if info, gone := vfs.Lstat(old); err == nil || isMissing(gone) || gone == nil && !info.IsDir() { // another process may have cleaned up
		return nil
	}
	if old != o.kept() {
		if failed := renameNoReplace(old, o.kept()); failed != nil {
			return fmt.Errorf("output %s %w, but may lack files that others have just added: %w", o.path, ErrPublished, errors.Join(err, failed))
		}
	}
	return fmt.Errorf("output %s %w, but may lack files that others have just added; these are in %s: %w", o.path, ErrPublished, o.kept(), err)
}

// linkLateFiles leaves out the parts of the old manifest. If the output lacks one of them, a user has deleted it since the swap.
func (o *dirOutput) linkLateFiles(old string) error {
	m, err := readManifest(old)
	if err != nil {
		return err
	}
	named := map[string]bool{}
	for _, p := range m.Parts {
		named[filepath.Join(o.path, p.Name)] = true
	}
	return linkDirectory(old, o.path, linkOptions{skip: named})
}

func (o *dirOutput) kept() string {
	return filepath.Join(filepath.Dir(o.path), "."+filepath.Base(o.path)+".before-"+o.jobID)
}

// resumeAppend repeats keepLateFiles for an output that another call has swapped, because that call may have failed or died after the swap.
func (o *dirOutput) resumeAppend() error {
	swaps, err := o.staging.swaps()
	maps.DeleteFunc(swaps, func(_ string, swapped bool) bool { return !swapped })
	if _, none := vfs.Lstat(o.kept()); o.loc.Mode != plan.Append || err == nil && len(swaps) == 0 && isMissing(none) {
		return nil
	} else if err != nil {
		return err
	}
	current, _, err := o.takeTurn()
	if _, gone := vfs.Lstat(o.staging.dir); err != nil && isMissing(gone) { // another process has finished or aborted the job
		return nil
	} else if err != nil {
		return err
	}
	defer current.Close()
	// Another job may have replaced the output before this turn, which isIn does not tell.
	if m, err := readManifest(current.StablePath()); err != nil || m.Job != o.jobID && !o.names().among(m.Parts) {
		return err
	}
	for _, old := range append(slices.Collect(maps.Keys(swaps)), o.kept()) {
		if err := o.keepLateFiles(old); err != nil {
			return err
		}
	}
	vfs.RemoveAll(o.kept()) //nolint:errcheck // the output has all its files
	return nil
}

package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"fletch/engine/plan"
	"fletch/internal/regular"
)

// keepLateFiles links the files that others have added to the old directory since it was copied. If that fails, it moves the directory out of
// the staging directory, where it would be removed.
func (o *dirOutput) keepLateFiles(old string) error {
	err := errors.Join(linkDirectory(old, o.path, o.disk), o.disk.syncDir(o.path))
	if info, gone := os.Lstat(old); err == nil || isMissing(gone) || gone == nil && !info.IsDir() { // another process may have cleaned up
		return nil
	}
	if old != o.kept() {
		if failed := o.disk.renameNoReplace(old, o.kept()); failed != nil {
			return fmt.Errorf("output %s %w, but may lack files that others have just added: %w", o.path, ErrPublished, errors.Join(err, failed))
		}
	}
	return fmt.Errorf("output %s %w, but may lack files that others have just added; these are in %s: %w", o.path, ErrPublished, o.kept(), err)
}

func (o *dirOutput) kept() string {
	return filepath.Join(filepath.Dir(o.path), "."+filepath.Base(o.path)+".before-"+o.jobID)
}

// resumeAppend repeats keepLateFiles for an output that another call has swapped, because that call may have failed or died after the swap.
func (o *dirOutput) resumeAppend() error {
	if o.mode != plan.Append {
		return nil
	}
	current, _, err := openPrevious(o.path, o.mode)
	if err != nil {
		return err
	}
	defer current.Close()
	if m, err := readManifest(regular.PathOf(current)); err != nil || !o.isIn(m) { // another job may have replaced it before the lock was taken
		return err
	}
	olds, err := o.swappedOut()
	if err != nil {
		return err
	}
	for _, old := range append(olds, o.kept()) {
		if err := o.keepLateFiles(old); err != nil {
			return err
		}
	}
	o.disk.remove(o.kept()) //nolint:errcheck // the output has all its files
	return nil
}

// swappedOut returns the directories in the staging directory that were the output before.
func (o *dirOutput) swappedOut() (olds []string, _ error) {
	entries, err := os.ReadDir(o.staging)
	if err != nil && !isMissing(err) {
		return nil, err
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), swapName) {
			continue
		}
		if info, err := e.Info(); err == nil && strings.HasSuffix(e.Name(), inodeSuffix(info)) {
			olds = append(olds, filepath.Join(o.staging, e.Name()))
		} else if err != nil && !isMissing(err) {
			return nil, err
		}
	}
	return olds, nil
}

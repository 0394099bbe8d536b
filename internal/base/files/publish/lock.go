package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// An exchange has no condition. So a publisher needs sole access to the old directory from its checks until its exchange, or it could undo another
// commit. The lock (flock) of that directory gives that access. But its holder may be frozen, or be a script, so there is a second way:
//
//  1. A publisher takes the lock, or marks the directory as bypassed. Then it makes the directory that it will exchange, which announces it.
//  2. With the lock, it has access if there is no mark now. With a mark, it has access if no other job is announced now. So of two
//     jobs, at least one notices the other. A job counts as announced unless it is known to follow these rules, as one with a lease is.
//  3. A job that stays announced until its lease expires is taken over. Its exchange fails, because its staging directory is gone.
//  4. The publishers of one job do not wait for each other beyond lockWait. Each fences the others just before its exchange.
//
// Where locks may be local to a machine, the holder of the lock looks for announced jobs too.
//
// macOS has no marks. marks.go stands in for them.
const (
	// lockWait is how long a process waits for the lock of an output before it looks who may hold it.
	lockWait = time.Second
	// lockPatience is how long a publisher waits for access. An append has it while it links all files.
	lockPatience = 5 * time.Minute
	// lockHangs is the time after which a call of flock is given up. No context can end one that hangs in the file system.
	lockHangs = 10 * time.Second
)

var errLocked = errors.New("another process keeps the output locked, so this job has published nothing: run it again when that process has ended")

// inodeSuffix ends the name of a directory that is swapped with old. A directory whose name ends in its own inode has been swapped.
func inodeSuffix(old fs.FileInfo) string { return fmt.Sprint("-", localfs.StampOf(old).Inode) }

// acquire opens the existing output directory, and makes the empty one that may be exchanged with it until it is closed.
func (o *dirOutput) acquire() (previous vfs.File, ready string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), lockPatience)
	defer cancel()
	for ctx.Err() == nil {
		previous, locked, err := lockDir(o.path)
		if err != nil {
			return nil, "", cmp.Or(checkPrevious(o.path, o.loc), err) // checkPrevious has the better message
		}
		old, err := previous.Stat()
		if err == nil {
			ready = filepath.Join(o.staging.dir, swapName+localfs.RandomHex()+inodeSuffix(old))
			err = vfs.Mkdir(ready, 0o777)
		}
		if err == nil && !locked {
			err = o.staging.markBypass(previous, old)
		}
		var rivals []*staging
		if err == nil && (!locked || vfs.MountOf(o.path).MayLockLocally()) {
			rivals, err = o.rivals()
		}
		if len(rivals) == 0 && err == nil && (!locked || !previous.Marked()) {
			// The name comes last, because another job may just have published and ended.
			var moved bool
			if moved, err = hasMoved(previous, o.path); err == nil && !moved {
				return previous, ready, nil
			}
		}
		if err != nil {
			return nil, "", errors.Join(err, previous.Close())
		}
		if err := errors.Join(vfs.RemoveAll(ready), previous.Close()); err != nil {
			return nil, "", err
		}
		for _, r := range rivals {
			if _, err := leases.TakeOver(ctx, r); err != nil && ctx.Err() == nil {
				return nil, "", fmt.Errorf("take over from job %s: %w", r.job, err)
			}
		}
	}
	return nil, "", errLocked
}

// rivals returns the staging directories of the other jobs that are announced.
func (o *dirOutput) rivals() (rivals []*staging, _ error) {
	sweepStaging(o.path, false)
	all, err := processStagings(o.path)
	for _, s := range withReservation(o.path, all) {
		if s.job == o.jobID || strings.HasPrefix(s.job, o.jobID+".new-") {
			continue
		}
		swaps, err := s.swaps()
		if err != nil || len(swaps) > 0 || s.find(leases.LeaseName) != nil && s.find(leases.KeptName) != nil {
			rivals = append(rivals, s)
		}
	}
	return rivals, err
}

// swaps returns the directories that were made for an exchange, and for each of them whether that has happened.
func (s *staging) swaps() (swapped map[string]bool, _ error) {
	entries, err := vfs.ReadDir(s.dir)
	if err != nil && !localfs.IsMissing(err) {
		return nil, err
	}
	swapped = map[string]bool{}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), swapName) {
			continue
		}
		if info, err := e.Info(); err == nil {
			swapped[filepath.Join(s.dir, e.Name())] = strings.HasSuffix(e.Name(), inodeSuffix(info))
		} else if !localfs.IsMissing(err) {
			return nil, err
		}
	}
	return swapped, nil
}

// fence makes the exchanges of the job's other publishers fail, and then checks that none of them was faster.
func (o *dirOutput) fence(previous vfs.File, ready string) error {
	if err := o.staging.fenceSwaps(ready); err != nil {
		return err
	}
	moved, err := hasMoved(previous, o.path)
	if moved {
		return errLocked
	}
	return err
}

// fenceSwaps makes all pending exchanges fail, except that of ready. It renames their directories instead of removing
// them, because one may just have been swapped, and have late files.
func (s *staging) fenceSwaps(ready string) error {
	swaps, err := s.swaps()
	for _, dir := range slices.Sorted(maps.Keys(swaps)) {
		if swaps[dir] || dir == ready {
			continue
		}
		fenced := filepath.Join(s.dir, swapName+localfs.RandomHex()+"-"+swapID(dir))
		if err := vfs.Rename(dir, fenced, vfs.Replace); err != nil && !localfs.IsMissing(err) {
			return err
		}
	}
	return err
}

// swapID returns the digits and the inode that end the name of a swap directory, also after a fence.
func swapID(dir string) string {
	fields := strings.Split(filepath.Base(dir), "-")
	return strings.Join(fields[len(fields)-2:], "-")
}

// lockDir opens a directory, and waits for its lock up to lockWait. If the file system has no locks, the directory counts as locked.
func lockDir(path string) (_ vfs.File, locked bool, _ error) {
	dir, err := vfs.OpenDir(path)
	if err != nil {
		return nil, false, err
	}
	if !platform.HasMarks {
		dir = &marklessDir{File: dir}
	}
	ctx, cancel := context.WithTimeout(context.Background(), lockWait)
	defer cancel()
	locked, err = localfs.WithTimeout(path, lockHangs, func() (bool, error) { return lockOrBypass(ctx, dir) }, func(bool) {})
	if err != nil && !tempdir.IsLockless(err) {
		return nil, false, errors.Join(err, dir.Close())
	}
	return dir, locked || err != nil, nil
}

// lockOrBypass waits for the lock of a directory. If ctx ends first, it returns false and marks the directory as
// bypassed until it is closed. It also waits for such marks of others, so whoever gets the lock later notices them.
func lockOrBypass(ctx context.Context, dir vfs.File) (bool, error) {
	pauses := backoff.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for waiting := true; waiting; waiting = pauses.Wait(ctx) == nil {
		if locked, err := dir.TryLock(); err != nil || locked && !dir.Marked() {
			return locked, err
		}
	}
	dir.Mark()
	return false, nil
}

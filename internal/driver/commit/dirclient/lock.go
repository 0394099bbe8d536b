package dirclient

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
)

// A link or a rename has no condition, but it fails if the directory of its source or its target is gone. So a lock is
// such a directory, and removing it fences its holder:
//
//  1. A call makes its lock directory.
//  2. It lists the lock directories. If there are others, it removes its own, waits for them, and starts again.
//  3. It checks its condition.
//  4. It links or renames the new file out of its directory, or renames the old one into it.
//
// Of two calls, the later one finds the lock of the earlier one, unless that is gone. Any process may break a lock that
// is held too long. So step 4 has happened before the next call's check, or fails, however long its process stalls.
//
// If a process has a file open, NFS and FUSE replace it in two steps: they first rename it to a hidden name. The second
// step fails if the lock was broken, or the machine has crashed. So the directory also has a link to the old file, and
// whoever removes it gives that its name back. If both steps begin only after the lock was broken, the file stays hidden
// and has no backup: see publish.CheckNothingLost.
const (
	nextName    = "next"    // the new file
	stoppedName = "stopped" // the same, once it can't be installed any more
	backupName  = "backup"  // the file that it replaces
	keyName     = "key"     // has the key of both
	deletedName = "deleted" // the file that DeleteVersion has taken away
)

// lockPatience is how long a lock may be held. It bounds the delay that a dead or stalled process causes. No write
// succeeds wrongly if a lock is broken early, but on NFS and FUSE its rename may still hide the old file.
const lockPatience = time.Second

// maxKeyBytes limits how much of keyName is read.
const maxKeyBytes = 4 << 10

// withLock takes the first two steps, and lets act take the others.
func (c *Client) withLock(ctx context.Context, act func(lock string) error) error {
	if err := c.checkMount(); err != nil {
		return err
	}
	id := newID()
	lock := filepath.Join(c.locks, id)
	var locks []string
	err := c.make(lock)
	if err == nil {
		locks, err = c.listLocks()
	}
	alone := slices.Equal(locks, []string{id}) // without its own, the listing would be out of date
	if alone {
		err = act(lock)
	}
	c.removeLock(lock) //nolint:errcheck // the next call outlasts it
	if err != nil || alone {
		return err
	}
	if err := c.outlastLocks(ctx); err != nil {
		return err
	}
	return errDisturbed
}

// listLocks returns the IDs of all locks, and removes the files that removeLock has left beside them.
func (c *Client) listLocks() (ids []string, _ error) {
	entries, err := vfs.ReadDir(c.locks)
	if err != nil && !localfs.IsMissing(err) {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() {
			ids = append(ids, e.Name())
		} else {
			vfs.Remove(filepath.Join(c.locks, e.Name())) //nolint:errcheck // it is in no lock directory any more
		}
	}
	return ids, nil
}

// outlastLocks returns when all present locks are gone. It breaks those that are held too long.
func (c *Client) outlastLocks(ctx context.Context) error {
	waiting, err := c.listLocks()
	pauses, began := backoff.Backoff{First: time.Millisecond, Max: lockPatience / 4}, time.Now()
	for err == nil && len(waiting) > 0 && time.Since(began) < lockPatience {
		var present []string
		if err = pauses.Wait(ctx); err == nil {
			present, err = c.listLocks()
		}
		waiting = slices.DeleteFunc(waiting, func(id string) bool { return !slices.Contains(present, id) })
	}
	for i := 0; err == nil && i < len(waiting); i++ {
		err = c.removeLock(filepath.Join(c.locks, waiting[i]))
	}
	return err
}

// backUp gives a lock directory a link to the file that its holder is about to replace.
func (c *Client) backUp(lock, key string) error {
	if err := vfs.WriteFile(filepath.Join(lock, keyName), []byte(key), 0o666); err != nil {
		return err
	}
	err := vfs.Link(c.path(key), filepath.Join(lock, backupName))
	if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrPermission) { // Linux protects other users' files
		return nil
	}
	return err
}

// removeLock releases a lock, or breaks that of another call.
func (c *Client) removeLock(lock string) error {
	err := vfs.Rename(filepath.Join(lock, nextName), filepath.Join(lock, stoppedName), vfs.Replace)
	if ignoreGone(err) != nil {
		return err
	}
	entries, err := vfs.ReadDir(lock)
	if err != nil {
		return ignoreGone(err)
	}
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	if has(nextName) { // its call has just put it there
		return errDisturbed
	}
	if has(stoppedName) && has(backupName) {
		if err := c.restore(lock); ignoreGone(err) != nil {
			return err
		}
	}
	for _, e := range entries { // moved out first, because an open file would stay under a hidden name
		out := filepath.Join(c.locks, newID())
		if err := vfs.Rename(filepath.Join(lock, e.Name()), out, vfs.Replace); ignoreGone(err) != nil {
			return err
		}
		vfs.Remove(out) //nolint:errcheck // listLocks tries again
	}
	if err = vfs.Rmdir(lock); errors.Is(err, fs.ErrExist) {
		return errDisturbed
	}
	return ignoreGone(err)
}

// restore links the backup in a lock directory to its key, unless that has a file.
func (c *Client) restore(lock string) error {
	key, err := vfs.ReadRegular(filepath.Join(lock, keyName), maxKeyBytes)
	if err != nil || !filepath.IsLocal(string(key)) { // it is empty after a loss of power, which undoes both steps
		return err
	}
	path := c.path(string(key))
	if err := vfs.Link(filepath.Join(lock, backupName), path); !errors.Is(err, fs.ErrExist) && err != nil {
		return err
	}
	return c.sync(filepath.Dir(path))
}

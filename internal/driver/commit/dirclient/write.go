package dirclient

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"syscall"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/sys/vfs"
)

// draftKey is the key of the uploads that hold the content of a Put. So a clean-up finds those that a crash has left.
const draftKey = "draft"

// Put implements object.Client.
func (c *Client) Put(ctx context.Context, key string, content []byte, when object.Condition) (version string, _ error) {
	err := persist(ctx, func() error {
		draft, is, err := c.writeDraft(key, content, when)
		if err != nil {
			return err
		}
		defer vfs.Remove(draft) //nolint:errcheck // otherwise a clean-up abandons it
		version = is
		return c.install(ctx, draft, key, when)
	})
	if err != nil {
		c.tidy()
		return "", err
	}
	return version, nil
}

// Settle implements object.FileClient.
func (c *Client) Settle(ctx context.Context) error {
	if err := c.checkMount(); err != nil {
		return err
	}
	return persist(ctx, func() error {
		if err := c.refresh(c.locks); err != nil {
			return err
		}
		return c.outlastLocks(ctx)
	})
}

// writeDraft writes a synced file, whose name need not be durable. Before a conditional write, such as the commit
// point, it also flushes the drive.
func (c *Client) writeDraft(key string, content []byte, when object.Condition) (path, version string, _ error) {
	f, err := c.create(draftKey, c.modelsOf(key))
	if err != nil {
		return "", "", err
	}
	sync := vfs.File.Sync
	if when == (object.Condition{}) {
		sync = vfs.SyncToDrive
	}
	if _, err = f.Write(content); err == nil {
		err = sync(f.File)
	}
	if err == nil {
		_, version, err = describe(f)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return "", "", errors.Join(err, ignoreGone(vfs.Remove(f.Name())))
	}
	return f.Name(), version, nil
}

// install gives a synced file a key too, if a condition holds.
//
// NFS may repeat a request whose answer was lost, and then report that the name exists, or that the source is gone.
// Both end in object.ErrChanged, as Client.Put allows, or in a second write of the same content.
func (c *Client) install(ctx context.Context, file, key string, when object.Condition) error {
	path, err := c.path(key), fs.ErrExist
	sync := c.sync
	if when == (object.Condition{}) { // most keys are new, and need no lock
		sync = c.syncToDrive
		err = c.linkFree(file, path)
	}
	if errors.Is(err, fs.ErrExist) {
		err = c.withLock(ctx, func(lock string) error { return c.installFrom(lock, file, key, when) })
	}
	if object.Ignore(err, object.ErrChanged) == nil {
		if err := sync(filepath.Dir(path)); err != nil {
			return err
		}
	}
	return err
}

// installFrom is install under the lock.
func (c *Client) installFrom(lock, file, key string, when object.Condition) error {
	next := filepath.Join(lock, nextName)
	// Only this call makes the name, so it exists if NFS has repeated the request.
	if err := link(file, next); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if when.Version != "" {
		if err := c.check(key, when.Version); err != nil {
			return err
		}
	} else if err := c.linkFree(next, c.path(key)); !errors.Is(err, fs.ErrExist) {
		return err
	} else if when.Absent {
		return object.ErrChanged
	}
	if err := c.backUp(lock, key); err != nil {
		return err
	}
	return inDoubt(vfs.Rename(next, c.path(key), vfs.Replace))
}

// linkFree links a file to a name that must be free, and makes the directory if that is missing.
func (c *Client) linkFree(file, path string) error {
	err := link(file, path)
	if !localfs.IsGone(err) {
		return inDoubt(err)
	}
	if err := c.make(filepath.Dir(path)); err != nil {
		return err
	}
	if err = link(file, path); localfs.IsGone(err) {
		c.prune(filepath.Dir(path))
		c.tidy()
	}
	return inDoubt(err)
}

func link(from, to string) error {
	err := vfs.Link(from, to)
	if vfs.IsLinkless(err) && !errors.Is(err, syscall.EACCES) {
		return unfit("has no hard links", err)
	}
	return err
}

// inDoubt marks the error of a link or a rename as transient, unless it is the file system's refusal. After a timeout,
// the request may still reach the server.
func inDoubt(err error) error {
	refused := localfs.IsGone(err) || localfs.IsFull(err) || errors.Is(err, fs.ErrExist) ||
		errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, errUnfit)
	if err == nil || refused {
		return err
	}
	return retry.Transient(err, 0)
}

// check returns object.ErrChanged unless a key has a version.
func (c *Client) check(key, version string) error {
	f, is, err := c.open(key)
	if err == nil {
		err = f.Close()
	}
	if errors.Is(err, object.ErrNotFound) || err == nil && is.Version != version {
		return object.ErrChanged
	}
	return err
}

// DeleteVersion implements object.Client.
func (c *Client) DeleteVersion(ctx context.Context, key, version string) error {
	if is, err := c.Stat(ctx, key); err != nil || is.Version != version { // then it need not take the lock
		return object.Ignore(err, object.ErrNotFound)
	}
	path := c.path(key)
	defer c.tidy()
	return persist(ctx, func() error {
		err := c.withLock(ctx, func(lock string) error {
			if err := c.check(key, version); err != nil {
				return err
			}
			return vfs.Rename(path, filepath.Join(lock, deletedName), vfs.Replace)
		})
		if err = object.Ignore(err, object.ErrChanged); err != nil {
			return err
		}
		c.prune(filepath.Dir(path))
		return c.sync(filepath.Dir(path))
	})
}

// Delete implements object.Client. It takes no lock, so a conditional Put that overlaps it may bring the key back. The
// protocol lets that happen only to a lease, and looks for those again after it has deleted the reservation.
func (c *Client) Delete(ctx context.Context, keys ...string) error {
	byDir := map[string][]string{}
	for _, key := range keys {
		path := c.path(key)
		byDir[filepath.Dir(path)] = append(byDir[filepath.Dir(path)], path)
	}
	if err := c.Settle(ctx); err != nil { // or breaking a dead process's lock could restore a key
		return err
	}
	defer c.tidy()
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		slices.Sort(byDir[dir])
		if err := persist(ctx, func() error { return c.remove(dir, byDir[dir]...) }); err != nil {
			return err
		}
	}
	return nil
}

// remove removes files of one directory, and then that if it is empty.
func (c *Client) remove(dir string, paths ...string) error {
	if err := c.refresh(dir); err != nil {
		return err
	}
	for _, path := range paths {
		if err := vfs.Remove(path); err != nil && !localfs.IsMissing(err) {
			return err
		}
	}
	c.prune(dir)
	return c.syncToDrive(dir)
}

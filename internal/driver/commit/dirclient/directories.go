package dirclient

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

var errNoParent = errors.New("its parent directory is missing")

// chain returns the directories from the root down to dir.
func (c *Client) chain(dir string) []string {
	if dir == c.root || dir == filepath.Dir(dir) {
		return []string{c.root}
	}
	return append(c.chain(filepath.Dir(dir)), dir)
}

// refresh opens the directories down to dir, as far as they exist (invariant 3).
func (c *Client) refresh(dir string) error {
	for _, dir := range c.chain(dir) {
		opened, err := vfs.OpenDir(dir)
		if localfs.IsMissing(err) {
			return nil
		} else if err != nil {
			return err
		}
		vfs.Revalidate(opened)
		if err := opened.Close(); err != nil {
			return err
		}
	}
	return nil
}

// sync makes the names in dir durable, and those that lead to it from the root.
func (c *Client) sync(dir string) error { return c.syncWith(dir, durable.SyncDir) }

// syncToDrive is sync for the requests that a job makes for each part. The next call of sync flushes the drive.
func (c *Client) syncToDrive(dir string) error { return c.syncWith(dir, durable.SyncDirToDrive) }

func (c *Client) syncWith(dir string, syncRoot func(string) error) error {
	for _, dir := range slices.Backward(c.chain(dir)[1:]) {
		if err := syncDir(dir, durable.SyncDirToDrive); err != nil {
			return err
		}
	}
	return syncDir(c.root, syncRoot)
}

// syncDir accepts a directory that is gone, because the sync of its parent covers that, and a read-only mount.
func syncDir(dir string, sync func(string) error) error {
	err := sync(dir)
	if localfs.IsGone(err) || localfs.IsMissing(err) || errors.Is(err, syscall.EROFS) {
		return nil
	}
	return err
}

// make makes dir and those above it, up to the root. Their names are not durable yet.
func (c *Client) make(dir string) error {
	err := vfs.Mkdir(dir, 0o777)
	switch {
	case dir == c.root && err == nil:
		return vfs.MkdirAll(filepath.Join(c.staging, manifest.MadeName), 0o777)
	case dir == c.root && localfs.IsMissing(err):
		return fmt.Errorf("%w: %w", errNoParent, err)
	case localfs.IsGone(err) && dir != c.root:
		if err = c.make(filepath.Dir(dir)); err == nil {
			err = vfs.Mkdir(dir, 0o777)
		}
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// prune removes dir and those above it while they are empty, except the root and the staging directory.
func (c *Client) prune(dir string) {
	for _, dir := range slices.Backward(c.chain(dir)[1:]) {
		if dir == c.staging || ignoreGone(vfs.Rmdir(dir)) != nil {
			return
		}
	}
}

// tidy removes the staging directory if it has no files and no other program uses it, and then an empty root that a
// client has made. What it can't remove does no harm.
func (c *Client) tidy() {
	entries, err := vfs.ReadDir(c.staging)
	isForeign := func(e fs.DirEntry) bool { return !manifest.IsStagedName(e.Name()) }
	if err != nil || slices.ContainsFunc(entries, isForeign) || !removeEmpty(c.staging, entries) {
		return
	}
	changed := c.root
	made := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == manifest.MadeName })
	if made && vfs.Rmdir(c.root) == nil {
		changed = filepath.Dir(c.root)
	}
	syncDir(changed, durable.SyncDir) //nolint:errcheck // see above
}

// removeEmpty removes a tree of directories. It stops at the first one with a file, so while a job has its reservation,
// it removes nothing.
func removeEmpty(dir string, entries []fs.DirEntry) bool {
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.IsDir() }) {
		return false
	}
	for _, e := range slices.Backward(entries) { // MadeName sorts first, and must go last
		below := filepath.Join(dir, e.Name())
		entries, err := vfs.ReadDir(below)
		if !localfs.IsGone(err) && (err != nil || !removeEmpty(below, entries)) {
			return false
		}
	}
	return ignoreGone(vfs.Rmdir(dir)) == nil
}

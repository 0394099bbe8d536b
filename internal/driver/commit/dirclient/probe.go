package dirclient

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"

	"fletch/fault"
	"fletch/internal/base/sys/vfs"
)

var errUnfit = errors.New("sink.CommitByManifest can't work on this file system")

// unfit returns the error for a file system that lacks something. The cause may be nil.
func unfit(lack string, cause error) error {
	err := fmt.Errorf("%w, because it %s: choose another one, or the URL of the bucket if one is mounted",
		errUnfit, lack)
	if cause != nil {
		return fault.Permanentf("%w: %w", err, cause)
	}
	return fault.Permanentf("%w", err)
}

// Probe implements object.FileClient.
func (c *Client) Probe(ctx context.Context) error {
	defer c.tidy()
	return persist(ctx, func() error { return c.withLock(ctx, probe) })
}

// checkMount refuses the mounts that are known to hide the changes of other machines, which no probe can observe. Each
// client checks before it lists, deletes or takes the lock, because any machine may commit or abort a job.
func (c *Client) checkMount() error {
	if c.mountFits.Load() {
		return nil
	}
	if option := cachingOption(vfs.MountOf(filepath.Dir(c.root))); option != "" { // the root may not exist yet
		return fault.OfMachine(fault.Permanentf("%w, because %s hides the changes of other machines, so that "+
			"commits could be lost: mount it in another way, or choose another output", errUnfit, option))
	}
	c.mountFits.Store(true)
	return nil
}

// cachingOption returns the setting with which a mount answers from its cache even when a file is opened, if any.
func cachingOption(m vfs.Mount) string {
	if m.Type == "fuse.sshfs" { // its options are not shown
		return "the cache of sshfs"
	}
	if i := slices.IndexFunc(m.Options, cachingForm.MatchString); i >= 0 {
		return "its mount option " + m.Options[i]
	}
	return ""
}

// cachingForm matches such options of NFS, SMB and 9P. Since Linux 6.4, 9P shows its mode's bits in hexadecimal, of
// which 0x02 (metadata), 0x08 (loose) and 0x80 (fscache) hide changes.
var cachingForm = regexp.MustCompile(`^(nocto|(cache=)?(loose|fscache)|cache=(0x)?([236-9a-f]|8[0-9a-f]))$`)

// probe checks in a lock directory that a link never replaces a file, and that a rename does.
func probe(lock string) error {
	a, b, c := filepath.Join(lock, "a"), filepath.Join(lock, "b"), filepath.Join(lock, "c")
	if err := errors.Join(vfs.WriteFile(a, []byte("a"), 0o600), vfs.WriteFile(b, []byte("bb"), 0o600)); err != nil {
		return err
	}
	if err := link(a, c); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	linked := link(b, c)
	if linked != nil && !errors.Is(linked, fs.ErrExist) {
		return linked
	}
	kept, err := vfs.ReadRegular(c, 10)
	if err != nil {
		return err
	}
	if string(kept) != "a" || linked == nil {
		return unlessBroken(a, unfit("lets a hard link take the name of another file", nil))
	}
	if err := vfs.Rename(b, c, vfs.Replace); errors.Is(err, fs.ErrExist) || errors.Is(err, errors.ErrUnsupported) {
		return unfit("can't replace a file by a rename", err)
	} else if err != nil {
		return err
	}
	replaced, err := vfs.ReadRegular(c, 10)
	if err == nil && string(replaced) != "bb" {
		return unfit("still shows the old file after a rename", nil)
	}
	return err
}

// unlessBroken returns a verdict, unless another process is breaking the lock. That begins with its first file.
func unlessBroken(first string, verdict error) error {
	if _, err := vfs.Lstat(first); err != nil {
		return err
	}
	return verdict
}

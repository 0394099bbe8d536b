package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// OS is the file system of the operating system.
type OS struct{}

// OpenFile implements FS.
func (OS) OpenFile(path string, flag int, perm fs.FileMode) (File, error) {
	f, err := os.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return OSFile{f}, nil
}

// Stat implements FS.
func (OS) Stat(path string) (fs.FileInfo, error) { return os.Stat(path) }

// Lstat implements FS.
func (OS) Lstat(path string) (fs.FileInfo, error) { return os.Lstat(path) }

// Readlink implements FS.
func (OS) Readlink(path string) (string, error) { return os.Readlink(path) }

// EvalSymlinks implements FS.
func (OS) EvalSymlinks(path string) (string, error) { return filepath.EvalSymlinks(path) }

// Access implements FS.
func (OS) Access(path string, mode uint32) error {
	err := unix.Faccessat2(unix.AT_FDCWD, path, mode, unix.AT_EACCESS)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) {
		// The kernel is older than Linux 5.8, or seccomp forbids the call. unix.Faccessat would check only the mode and
		// ignore access control lists.
		return unix.Access(path, mode)
	}
	return err
}

// IsMountPoint implements FS.
func (OS) IsMountPoint(path string) bool {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, &stat)
	return err == nil && stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}

// Mkdir implements FS.
func (OS) Mkdir(path string, perm fs.FileMode) error { return os.Mkdir(path, perm) }

// Link implements FS.
func (OS) Link(from, to string) error { return os.Link(from, to) }

// Rename implements FS.
func (OS) Rename(from, to string, mode RenameMode) error {
	err := rename(from, to, mode)
	// FUSE and SMB return EINTR for the signals of Go's runtime, perhaps after the server has renamed. A second
	// exchange would undo the first one, and a second NoReplace could mistake its own file for another process's.
	for mode == Replace && errors.Is(err, unix.EINTR) {
		err = rename(from, to, mode)
	}
	switch {
	case err == nil:
		return nil
	case mode == Exchange:
		return &os.LinkError{Op: "exchange", Old: from, New: to, Err: err}
	case mode == NoReplace && (errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EPERM)): // seccomp returns EPERM
		err = errors.ErrUnsupported
	}
	return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
}

func rename(from, to string, mode RenameMode) error {
	switch mode {
	case NoReplace:
		return unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_NOREPLACE)
	case Exchange:
		return unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE)
	default:
		return unix.Rename(from, to)
	}
}

// Remove implements FS.
func (OS) Remove(path string) error { return os.Remove(path) }

// Rmdir implements FS.
func (OS) Rmdir(path string) error { return unix.Rmdir(path) }

// RemoveAll implements FS.
func (OS) RemoveAll(path string) error { return os.RemoveAll(path) }

// ErrGroup is wrapped by the error of CopyPermissions if this user may not set the group.
var ErrGroup = errors.New("set the group")

// accessLists are the attributes with a directory's access control lists: its own, and the one for new files in it.
var accessLists = []string{"system.posix_acl_access", "system.posix_acl_default"}

// CopyPermissions implements FS.
func (OS) CopyPermissions(from, to string) error {
	var stat unix.Stat_t
	if err := unix.Stat(from, &stat); err != nil {
		return &os.PathError{Op: "stat", Path: from, Err: err}
	}
	if unix.Chown(to, int(stat.Uid), int(stat.Gid)) != nil {
		switch err := os.Chown(to, -1, int(stat.Gid)); {
		case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR):
			return err
		case err != nil:
			return fmt.Errorf("%w: %w", ErrGroup, err)
		}
	}
	for _, name := range accessLists {
		list := make([]byte, 64<<10)
		n, err := unix.Getxattr(from, name, list)
		if err != nil { // there is none
			continue
		}
		if err := unix.Setxattr(to, name, list[:n], 0); err != nil {
			return fmt.Errorf("copy the access control list of %s: %w", from, err)
		}
	}
	if err := unix.Chmod(to, stat.Mode&0o7777); err != nil {
		return &os.PathError{Op: "chmod", Path: to, Err: err}
	}
	return nil
}

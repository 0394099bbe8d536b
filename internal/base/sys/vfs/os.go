package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// OS is the file system of the operating system.
type OS struct{}

// OpenFile implements FS.
func (OS) OpenFile(path string, flag int, perm fs.FileMode) (File, error) {
	f, err := locate(path).open(flag, perm)
	if err != nil {
		return nil, err
	}
	return OSFile{f}, nil
}

// Stat implements FS.
func (OS) Stat(path string) (fs.FileInfo, error) {
	if l := locate(path); !l.isPlain() {
		return l.stat("stat", 0)
	}
	return os.Stat(path)
}

// Lstat implements FS.
func (OS) Lstat(path string) (fs.FileInfo, error) {
	if l := locate(path); !l.isPlain() {
		return l.stat("lstat", unix.AT_SYMLINK_NOFOLLOW)
	}
	return os.Lstat(path)
}

// Readlink implements FS.
func (OS) Readlink(path string) (string, error) { return locate(path).readlink() }

// EvalSymlinks implements FS.
func (OS) EvalSymlinks(path string) (string, error) { return filepath.EvalSymlinks(path) }

// Access implements FS.
func (OS) Access(path string, mode uint32) error {
	l := locate(path)
	return platform.Access(l.dir, l.name, mode)
}

// IsMountPoint implements FS.
func (OS) IsMountPoint(path string) bool {
	is, _ := platform.IsMountRoot(path, unix.AT_SYMLINK_NOFOLLOW)
	return is
}

// Mkdir implements FS.
func (OS) Mkdir(path string, perm fs.FileMode) error {
	l := locate(path)
	return l.do("mkdir", func() error { return unix.Mkdirat(l.dir, l.name, uint32(perm.Perm())) })
}

// Link implements FS. It links a symbolic link itself, which os.Link would follow on macOS.
func (OS) Link(from, to string) error {
	a, b := locate(from), locate(to)
	if err := uninterrupted(func() error { return unix.Linkat(a.dir, a.name, b.dir, b.name, 0) }); err != nil {
		return &os.LinkError{Op: "link", Old: from, New: to, Err: err}
	}
	return nil
}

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
	a, b := locate(from), locate(to)
	switch mode {
	case NoReplace:
		return platform.RenameAt(a.dir, a.name, b.dir, b.name, platform.RenameNoReplace)
	case Exchange:
		return platform.RenameAt(a.dir, a.name, b.dir, b.name, platform.RenameExchange)
	default:
		return unix.Renameat(a.dir, a.name, b.dir, b.name)
	}
}

// Remove implements FS.
func (OS) Remove(path string) error { return locate(path).remove() }

// Rmdir implements FS.
func (OS) Rmdir(path string) error {
	l := locate(path)
	return unix.Unlinkat(l.dir, l.name, unix.AT_REMOVEDIR)
}

// RemoveAll implements FS.
func (OS) RemoveAll(path string) error {
	if l := locate(path); !l.isPlain() {
		return l.removeAll()
	}
	return os.RemoveAll(path)
}

// ErrGroup is wrapped by the error of CopyPermissions if this user may not set the group.
var ErrGroup = errors.New("set the group")

// CopyPermissions implements FS.
func (OS) CopyPermissions(from, to string) error {
	a, b := locate(from), locate(to)
	var stat unix.Stat_t
	if err := a.do("stat", func() error { return unix.Fstatat(a.dir, a.name, &stat, 0) }); err != nil {
		return err
	}
	chown := func(user int) error {
		return b.do("chown", func() error { return unix.Fchownat(b.dir, b.name, user, int(stat.Gid), 0) })
	}
	if chown(int(stat.Uid)) != nil {
		switch err := chown(-1); {
		case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR):
			return err
		case err != nil:
			return fmt.Errorf("%w: %w", ErrGroup, err)
		}
	}
	if err := platform.CopyAccessLists(from, to); err != nil {
		return fmt.Errorf("copy the access control list of %s: %w", from, err)
	}
	mode := uint32(stat.Mode) & 0o7777 //nolint:unconvert // it has 16 bits on macOS
	return b.do("chmod", func() error { return unix.Fchmodat(b.dir, b.name, mode, 0) })
}

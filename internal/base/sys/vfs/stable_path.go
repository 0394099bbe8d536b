package vfs

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// byDescriptor begins a stable path on a system that has no paths for open files. The number of the descriptor follows.
// Only OS understands such a path: it passes the rest to a call like openat.
const byDescriptor = "/(open directory)/"

// location is a path as the calls like openat take it.
type location struct {
	dir  int // unix.AT_FDCWD unless the path begins with byDescriptor
	name string
	path string // for messages
}

func locate(path string) location {
	if rest, ok := strings.CutPrefix(path, byDescriptor); ok {
		number, name, _ := strings.Cut(rest, "/")
		if fd, err := strconv.ParseUint(number, 10, 31); err == nil {
			return location{int(fd), cmp.Or(strings.TrimLeft(name, "/"), "."), path}
		}
	}
	return location{unix.AT_FDCWD, path, path}
}

// isPlain reports whether package os understands the path.
func (l location) isPlain() bool { return l.dir == unix.AT_FDCWD }

// do makes a system call, and describes its error as package os would.
func (l location) do(op string, call func() error) error {
	if err := uninterrupted(call); err != nil {
		return &fs.PathError{Op: op, Path: l.path, Err: err}
	}
	return nil
}

// uninterrupted repeats a call that a signal has interrupted. FUSE and SMB let the signals of Go's runtime do that.
func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func (l location) open(flag int, perm fs.FileMode) (*os.File, error) {
	if l.isPlain() {
		return os.OpenFile(l.path, flag, perm)
	}
	var fd int
	err := l.do("open", func() (err error) {
		fd, err = unix.Openat(l.dir, l.name, flag|unix.O_CLOEXEC, uint32(perm.Perm()))
		return err
	})
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), l.path), nil
}

func (l location) stat(op string, flags int) (fs.FileInfo, error) {
	var s unix.Stat_t
	if err := l.do(op, func() error { return unix.Fstatat(l.dir, l.name, &s, flags) }); err != nil {
		return nil, err
	}
	info := &statInfo{name: filepath.Base(l.path), modified: time.Unix(s.Mtim.Unix())}
	info.sys = syscall.Stat_t{Dev: s.Dev, Ino: s.Ino, Nlink: s.Nlink, Mode: s.Mode, Uid: s.Uid, Gid: s.Gid, Size: s.Size}
	*platform.ChangeTime(&info.sys) = syscall.NsecToTimespec(s.Ctim.Nano())
	return info, nil
}

func (l location) readlink() (string, error) {
	target, n := make([]byte, unix.PathMax), 0
	err := l.do("readlink", func() (err error) {
		n, err = unix.Readlinkat(l.dir, l.name, target)
		return err
	})
	return string(target[:max(n, 0)]), err
}

func (l location) remove() error {
	return l.do("remove", func() error {
		asFile := unix.Unlinkat(l.dir, l.name, 0)
		if asFile == nil {
			return nil
		}
		if asDir := unix.Unlinkat(l.dir, l.name, unix.AT_REMOVEDIR); !errors.Is(asDir, unix.ENOTDIR) {
			return asDir
		}
		return asFile
	})
}

func (l location) removeAll() error {
	err := l.remove()
	if errors.Is(err, unix.ENOTEMPTY) || errors.Is(err, unix.EEXIST) {
		err = cmp.Or(l.removeEntries(), l.remove())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (l location) removeEntries() error {
	dir, err := l.open(os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	for _, name := range names {
		err = cmp.Or(err, location{int(dir.Fd()), name, l.path + "/" + name}.removeAll())
	}
	return err
}

// statInfo is the result of fstatat.
type statInfo struct {
	name     string
	modified time.Time
	sys      syscall.Stat_t
}

func (i *statInfo) Name() string       { return i.name }
func (i *statInfo) Size() int64        { return i.sys.Size }
func (i *statInfo) ModTime() time.Time { return i.modified }
func (i *statInfo) IsDir() bool        { return i.Mode().IsDir() }
func (i *statInfo) Sys() any           { return &i.sys }

// Mode has the permissions, and tells only directories, links and regular files from the rest.
func (i *statInfo) Mode() fs.FileMode {
	perm := fs.FileMode(i.sys.Mode).Perm()
	switch i.sys.Mode & unix.S_IFMT {
	case unix.S_IFREG:
		return perm
	case unix.S_IFDIR:
		return perm | fs.ModeDir
	case unix.S_IFLNK:
		return perm | fs.ModeSymlink
	}
	return perm | fs.ModeIrregular
}

// stableEntry is an entry of a directory that was opened by such a path, which the Info of package os would not find.
type stableEntry struct {
	fs.DirEntry
	dir string
}

func (e stableEntry) Info() (fs.FileInfo, error) { return OS{}.Lstat(e.dir + "/" + e.Name()) }

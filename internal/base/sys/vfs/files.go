package vfs

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Open opens a file or a directory for reading.
func Open(path string) (File, error) { return OpenFile(path, os.O_RDONLY, 0) }

// OpenDir opens a directory. It fails if the last element of the path is a link.
func OpenDir(path string) (File, error) {
	return OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_DIRECTORY, 0)
}

// ReadRegular returns the contents of a file that OpenRegular accepts, up to limit bytes.
func ReadRegular(path string, limit int64) ([]byte, error) {
	f, err := OpenRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, limit))
}

// WriteFile is like os.WriteFile. It does not sync the file.
func WriteFile(path string, content []byte, perm fs.FileMode) error {
	f, err := OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Close())
}

// SyncToDrive is File.Sync, but the file is durable only after a later File.Sync of any file on the same drive. On
// macOS, each File.Sync flushes the drive's whole cache, so one must serve many files.
func SyncToDrive(f File) error {
	if f, ok := f.(interface{ SyncToDrive() error }); ok {
		return f.SyncToDrive()
	}
	return f.Sync()
}

// ReadDir is like os.ReadDir.
func ReadDir(path string) ([]fs.DirEntry, error) {
	// Without O_NONBLOCK, package os spends four system calls on setting and clearing that flag.
	dir, err := OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

// MkdirAll is like os.MkdirAll.
func MkdirAll(path string, perm fs.FileMode) error {
	if info, err := Stat(path); err == nil && info.IsDir() {
		return nil
	} else if err == nil {
		return &fs.PathError{Op: "mkdir", Path: path, Err: syscall.ENOTDIR}
	}
	// Not filepath.Dir, which would resolve ".." without regard to symbolic links.
	parent, _ := filepath.Split(strings.TrimRight(path, "/"))
	if parent = strings.TrimRight(parent, "/"); parent != "" {
		if err := MkdirAll(parent, perm); err != nil {
			return err
		}
	}
	err := Mkdir(path, perm)
	if err != nil && isDir(path) { // another process was faster
		return nil
	}
	return err
}

func isDir(path string) bool {
	info, err := Lstat(path)
	return err == nil && info.IsDir()
}

// SameFile is like os.SameFile, which accepts only the results of package os.
func SameFile(a, b fs.FileInfo) bool {
	x, okA := a.Sys().(*syscall.Stat_t)
	y, okB := b.Sys().(*syscall.Stat_t)
	return okA && okB && x.Dev == y.Dev && x.Ino == y.Ino
}

// IsLinkless reports whether the error of Link says that the file system has no hard links, has none between
// directories, or allows too few of them.
func IsLinkless(err error) bool {
	causes := []error{syscall.EPERM, syscall.EACCES, syscall.EINVAL, syscall.EXDEV, syscall.EMLINK, errors.ErrUnsupported}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// Proc implements platform.Proc with the process's file system.
type Proc struct{}

// ReadFile calls ReadRegular.
func (Proc) ReadFile(path string) ([]byte, error) { return ReadRegular(path, math.MaxInt64) }

// Readlink calls FS.Readlink.
func (Proc) Readlink(path string) (string, error) { return Readlink(path) }

// Package vfs is the file system as inputs, outputs and the records of runs use it. FS has the primitive operations,
// and the package's functions call those of the process's file system. That is OS, unless a test has replaced it, for
// example with that of package memfs. Intermediate data does not outlive its job, and uses package os directly.
package vfs

import (
	"io"
	"io/fs"
	"sync/atomic"
	"time"
)

// FS is a file system. A method behaves like its namesake in package os or filepath, and its errors wrap the same
// error numbers. A change to a file or a directory is durable only after File.Sync.
type FS interface {
	OpenFile(path string, flag int, perm fs.FileMode) (File, error)
	Stat(path string) (fs.FileInfo, error)
	Lstat(path string) (fs.FileInfo, error)
	Readlink(path string) (string, error)
	EvalSymlinks(path string) (string, error)
	// Access returns an error unless this user has the permissions in mode, such as unix.R_OK.
	Access(path string, mode uint32) error
	// IsMountPoint reports whether a directory is the root of a mounted file system.
	IsMountPoint(path string) bool

	Mkdir(path string, perm fs.FileMode) error
	Link(from, to string) error
	// Rename is atomic.
	Rename(from, to string, mode RenameMode) error
	Remove(path string) error
	// Rmdir removes an empty directory, but no file.
	Rmdir(path string) error
	RemoveAll(path string) error
	// CopyPermissions gives a directory the group, mode and access control lists of another one, and its owner if this
	// user may do that. If the user may not set the group, the error wraps ErrGroup.
	CopyPermissions(from, to string) error
}

// RenameMode says what a rename does if the new name is taken.
type RenameMode int

const (
	// Replace replaces a file or an empty directory.
	Replace RenameMode = iota
	// NoReplace fails. If the file system can't guarantee that, the error matches errors.ErrUnsupported.
	NoReplace
	// Exchange swaps the two names, which must both exist.
	Exchange
)

// File is an open file or directory. Closing it releases its locks, and so does the end of the process.
type File interface {
	io.ReadWriteCloser
	io.ReaderAt
	Name() string
	Stat() (fs.FileInfo, error)
	Sync() error

	ReadDir(n int) ([]fs.DirEntry, error)
	Readdirnames(n int) ([]string, error)
	// StatEntry is Lstat for a name in this directory. It resolves no path, which matters for millions of files.
	StatEntry(name string) (size int64, modified time.Time, err error)
	// StablePath returns a path that refers to this directory while it is open, even if it is renamed or replaced.
	// Only the methods of FS understand it, except EvalSymlinks and IsMountPoint.
	StablePath() string

	// TryLock takes an exclusive advisory lock. It returns false if another open file holds it.
	TryLock() (bool, error)
	// Unlock releases that lock at once, even if a child process has inherited the file.
	Unlock() error
	// Mark takes a shared lock that is independent of TryLock, if the file system has such locks. It does nothing
	// without platform.HasMarks.
	Mark()
	// Marked reports whether another open file has called Mark.
	Marked() bool
}

// replacement is nil except in tests.
var replacement atomic.Pointer[FS]

// Use makes fsys the file system of the whole process until restore is called. It is for tests.
func Use(fsys FS) (restore func()) {
	previous := replacement.Swap(&fsys)
	return func() { replacement.Store(previous) }
}

func current() FS {
	if fsys := replacement.Load(); fsys != nil {
		return *fsys
	}
	return OS{}
}

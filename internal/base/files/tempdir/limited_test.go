package tempdir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/vfs"
)

// A directory that its owner could not lock is not removed by a process whose kernel has locks.
func TestUnlockedDirectoryIsNotSwept(t *testing.T) {
	parent := t.TempDir()
	var dir string
	var release func() error
	var err error
	disktest.Refusing(t, unix.ENOLCK, []uint32{unix.SYS_FLOCK}, func() { dir, release, err = New(parent) })
	must(t, err)
	SweepAll(parent)
	if !exists(dir) {
		t.Error("the directory of a living process was swept")
	}
	must(t, release())
	if exists(dir) {
		t.Error("the directory was not removed")
	}
}

// A directory that can't be renamed before its removal is removed nevertheless.
func TestSweepsWithoutRenames(t *testing.T) {
	parent := t.TempDir()
	dir, _, err := New(parent)
	must(t, err)
	must(t, os.WriteFile(dir+DeadSuffix, nil, 0o600)) // a directory can't replace it
	must(t, heldIn(t, dir).Close())
	SweepAll(parent)
	if exists(dir) {
		t.Error("the directory of a dead process is still there")
	}
}

// heldIn returns the lock that this process holds in a directory.
func heldIn(t *testing.T, dir string) *os.File {
	t.Helper()
	for key := range locks.Range {
		lock := key.(vfs.OSFile).File
		if filepath.Dir(lock.Name()) == dir {
			return lock
		}
	}
	t.Fatalf("nobody holds %s", dir)
	return nil
}

// TestHalfRemoved has a process die while it removes a directory whose lock file is already gone.
func TestHalfRemoved(t *testing.T) {
	parent := t.TempDir()
	dir, release, err := New(parent)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "data"), nil, 0o600))
	disktest.Refusing(t, unix.EIO, []uint32{unix.SYS_UNLINKAT}, func() { err = release() })
	if !errors.Is(err, unix.EIO) {
		t.Errorf("error %v", err)
	}
	locks, err := filepath.Glob(filepath.Join(parent, "*", LockName))
	if err != nil || len(locks) != 1 {
		t.Fatalf("there are the lock files %v, %v", locks, err)
	}
	must(t, os.Remove(locks[0]))
	SweepAll(parent)
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Errorf("left are %v, %v", left, err)
	}
}

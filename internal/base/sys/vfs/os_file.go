package vfs

import (
	"fmt"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/flock"
	"fletch/internal/base/sys/platform"
)

// OSFile is a File of the operating system.
type OSFile struct{ *os.File }

// ReadDir implements File.
func (f OSFile) ReadDir(n int) ([]fs.DirEntry, error) {
	entries, err := f.File.ReadDir(n)
	if !locate(f.Name()).isPlain() {
		for i, e := range entries {
			entries[i] = stableEntry{e, f.Name()}
		}
	}
	return entries, err
}

// StatEntry implements File.
func (f OSFile) StatEntry(name string) (size int64, modified time.Time, err error) {
	var stat unix.Stat_t
	err = unix.Fstatat(int(f.Fd()), name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return stat.Size, time.Unix(stat.Mtim.Unix()), err
}

// StablePath implements File.
func (f OSFile) StablePath() string {
	if path, ok := platform.DescriptorPath(f.Fd()); ok {
		return path
	}
	return fmt.Sprint(byDescriptor, f.Fd())
}

// SyncToDrive is for the function of that name.
func (f OSFile) SyncToDrive() error { return platform.SyncToDrive(f.File) }

// TryLock implements File.
func (f OSFile) TryLock() (bool, error) { return flock.Try(f.File) }

// Unlock implements File.
func (f OSFile) Unlock() error { return unix.Flock(int(f.Fd()), unix.LOCK_UN) }

// Mark implements File.
func (f OSFile) Mark() { platform.Mark(f.Fd()) }

// Marked implements File.
func (f OSFile) Marked() bool { return platform.Marked(f.Fd()) }

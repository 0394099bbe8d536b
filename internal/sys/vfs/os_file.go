package vfs

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/sys/flock"
)

// OSFile is a File of the operating system.
type OSFile struct{ *os.File }

// StatEntry implements File.
func (f OSFile) StatEntry(name string) (size int64, modified time.Time, err error) {
	var stat unix.Stat_t
	err = unix.Fstatat(int(f.Fd()), name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return stat.Size, time.Unix(stat.Mtim.Unix()), err
}

// StablePath implements File.
func (f OSFile) StablePath() string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }

// TryLock implements File.
func (f OSFile) TryLock() (bool, error) { return flock.Try(f.File) }

// Unlock implements File.
func (f OSFile) Unlock() error { return unix.Flock(int(f.Fd()), unix.LOCK_UN) }

// Mark implements File. On Linux, the locks of fcntl are independent of those of flock.
func (f OSFile) Mark() {
	unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}) //nolint:errcheck // see File
}

// Marked implements File.
func (f OSFile) Marked() bool {
	mark := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &mark) == nil && mark.Type == unix.F_RDLCK
}

package platform

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// RenameNoReplace makes RenameAt fail if the new name is taken.
	RenameNoReplace = unix.RENAME_NOREPLACE
	// RenameExchange makes it swap the two names.
	RenameExchange = unix.RENAME_EXCHANGE

	noExecFlag, readOnlyFlag = unix.ST_NOEXEC, unix.ST_RDONLY
	unreadRequest            = unix.TIOCINQ
)

// RenameAt is renameat with a flag.
func RenameAt(fromDir int, from string, toDir int, to string, flag uint32) error {
	return unix.Renameat2(fromDir, from, toDir, to, uint(flag))
}

// SyncToDrive writes a file to its drive. Linux has only the call that also flushes the drive's cache.
func SyncToDrive(f *os.File) error { return f.Sync() }

// ChangeTime returns the field with the time of the last change to an inode.
func ChangeTime(s *syscall.Stat_t) *syscall.Timespec { return &s.Ctim }

// TotalMemory returns the machine's memory in bytes.
func TotalMemory() (uint64, error) {
	var info unix.Sysinfo_t
	err := unix.Sysinfo(&info)
	return info.Totalram * uint64(info.Unit), err
}

// blockBytes is not Bsize, which is the best size of a write, and may be larger.
func blockBytes(s *unix.Statfs_t) int64 { return s.Frsize }

func awaitExit(pid int) error {
	return unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
}

package platform

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// RenameNoReplace makes RenameAt fail if the new name is taken.
	RenameNoReplace = unix.RENAME_EXCL
	// RenameExchange makes it swap the two names.
	RenameExchange = unix.RENAME_SWAP

	noExecFlag, readOnlyFlag = unix.MNT_NOEXEC, unix.MNT_RDONLY
	unreadRequest            = 0x4004667f // FIONREAD
	maxRSSUnit               = 1
)

// RenameAt is renameat with a flag.
func RenameAt(fromDir int, from string, toDir int, to string, flag uint32) error {
	return unix.RenameatxNp(fromDir, from, toDir, to, flag)
}

// SyncToDrive writes a file to its drive, which may keep it in its cache. File.Sync would also flush that cache, with
// F_FULLFSYNC.
func SyncToDrive(f *os.File) error {
	for {
		if err := unix.Fsync(int(f.Fd())); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("fsync "+f.Name(), err)
		}
	}
}

// ChangeTime returns the field with the time of the last change to an inode.
func ChangeTime(s *syscall.Stat_t) *syscall.Timespec { return &s.Ctimespec }

// TotalMemory returns the machine's memory in bytes.
func TotalMemory() (uint64, error) { return unix.SysctlUint64("hw.memsize") }

func blockBytes(s *unix.Statfs_t) int64 { return int64(s.Bsize) }

func bootID() (string, error) { return unix.Sysctl("kern.bootsessionuuid") }

// awaitExit does not use waitid, which here also returns when the child is stopped.
func awaitExit(pid int) error {
	queue, err := unix.Kqueue()
	if err != nil {
		return err
	}
	defer unix.Close(queue) //nolint:errcheck // it holds nothing
	exit := []unix.Kevent_t{{Ident: uint64(pid), Filter: unix.EVFILT_PROC, Flags: unix.EV_ADD, Fflags: unix.NOTE_EXIT}}
	if _, err = unix.Kevent(queue, exit, nil, nil); err == nil {
		_, err = unix.Kevent(queue, nil, exit, nil)
	} else if errors.Is(err, unix.ESRCH) { // it has ended already
		return nil
	}
	return err
}

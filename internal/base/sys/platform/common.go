//go:build linux || darwin

package platform

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// RequireLinux returns an error unless this is the Linux version. what is the subject of its message.
func RequireLinux(what string) error {
	if Linux {
		return nil
	}
	return fmt.Errorf("%s needs Linux: run it on a Linux machine or in a container; "+
		"here, fletch run runs a job, and fletch submit --master HOST:PORT sends it to a cluster", what)
}

// Proc reads the files in which Linux describes processes. It is an argument, so that the simulator of runs can give
// each of its processes an identity. The POSIX version ignores it.
type Proc interface {
	ReadFile(path string) ([]byte, error)
	Readlink(path string) (string, error)
}

// FileSystem describes a mounted file system.
type FileSystem struct {
	Bytes, FreeBytes int64 // free for this user
	NoExec, ReadOnly bool
	InMemory         bool // false if unknown
}

// FileSystemOf returns the file system that has a path. It is zero if that is unknown.
func FileSystemOf(path string) FileSystem {
	var s unix.Statfs_t
	if unix.Statfs(path, &s) != nil {
		return FileSystem{}
	}
	return describe(&s)
}

// FileSystemOfOpen is FileSystemOf for an open file.
func FileSystemOfOpen(fd uintptr) FileSystem {
	var s unix.Statfs_t
	if unix.Fstatfs(int(fd), &s) != nil {
		return FileSystem{}
	}
	return describe(&s)
}

func describe(s *unix.Statfs_t) FileSystem {
	return FileSystem{
		Bytes:     int64(s.Blocks) * blockBytes(s),
		FreeBytes: int64(s.Bavail) * blockBytes(s),
		NoExec:    s.Flags&noExecFlag != 0,
		ReadOnly:  s.Flags&readOnlyFlag != 0,
		InMemory:  inMemory(s),
	}
}

// Unread returns how many bytes a pipe holds, given its reading end. It returns zero for a closed descriptor.
func Unread(fd int) int {
	n, _ := unix.IoctlGetInt(fd, unreadRequest) //nolint:errcheck // it can't fail on an open pipe
	return n
}

// AwaitExit waits until a child has ended, but does not reap it. So the ID of its process group can't be reused.
func AwaitExit(pid int) error {
	for {
		if err := awaitExit(pid); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// KillGroup kills the process group of a child. It is no error if all of its processes have ended.
func KillGroup(pid int) error {
	err := unix.Kill(-pid, unix.SIGKILL)
	if errors.Is(err, unix.ESRCH) || !Linux && errors.Is(err, unix.EPERM) { // macOS refuses a group of zombies
		return nil
	}
	return err
}

// SignalAction is the system's struct sigaction. Linux and macOS both begin it with the handler.
type SignalAction struct {
	Handler uintptr   // the address of a C function
	_       [3]uint64 // the flags and the mask
}

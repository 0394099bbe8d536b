//go:build darwin || (linux && fletch_posix)

package platform

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Linux is true for the Linux version, which alone runs masters, workers and plugins.
const Linux = false

// Executable returns a path of this program's file, or an empty string. On Linux the path stays valid if the file is
// replaced or removed.
func Executable() string { return executable }

// executable is found before the program can change its directory.
var executable = func() string {
	path, err := os.Executable()
	if err == nil {
		return path
	}
	if path, err = exec.LookPath(os.Args[0]); err == nil {
		path, _ = filepath.Abs(path) //nolint:errcheck // it is empty then
	}
	return path
}()

// CodeFiles returns the paths of the files whose code this process runs.
func CodeFiles(Proc) []string { return []string{executable} }

// PIDSpace names the space in which this process has its ID. No other machine has that name, nor this one after a
// restart.
func PIDSpace(Proc) (string, error) { return bootID() }

// Started returns a text that tells a process from later ones with its ID, and whether it has ended without having
// been reaped. The text is empty if that is unknown.
func Started(Proc, int) (when string, zombie bool) { return "", false }

// DieWithParent asks that a child gets a signal when the thread ends that starts it, and returns attr. Only Linux can
// do that. A child that must not outlive its parent elsewhere calls WatchParent.
func DieWithParent(attr *syscall.SysProcAttr, _ syscall.Signal) *syscall.SysProcAttr { return attr }

// firstParent is the process that has started this one.
var firstParent = os.Getppid()

// WatchParent stands in for DieWithParent: it sends this process a signal when its parent has ended. It returns then,
// or when ctx ends.
func WatchParent(ctx context.Context, s syscall.Signal) {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for os.Getppid() == firstParent {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
	unix.Kill(os.Getpid(), s) //nolint:errcheck // a process may signal itself
}

// Raise sends this process SIGKILL or SIGSTOP. The caller executes nothing more before the signal has taken effect.
func Raise(s syscall.Signal) error {
	err := unix.Kill(os.Getpid(), s)
	time.Sleep(100 * time.Millisecond) // another thread may get the signal
	return err
}

// OpenPidfd returns a descriptor that always refers to the process that has an ID now.
func OpenPidfd(int) (int, error) { return -1, unix.ENOSYS }

// SignalPidfd sends a signal to such a process.
func SignalPidfd(int, syscall.Signal) error { return unix.ENOSYS }

// HasChildren reports whether this process is known to have children. It neither waits nor reaps one.
func HasChildren() bool { return false }

// DisableCoreDump keeps another process from dumping its memory, if that is possible.
func DisableCoreDump(int) {}

// Pipe returns the reading and the writing end of a pipe that programs don't inherit.
func Pipe() ([2]int, error) {
	return uninherited(func() (ends [2]int, err error) {
		err = unix.Pipe(ends[:])
		return ends, err
	})
}

// SocketPair returns two connected sockets that programs don't inherit.
func SocketPair(kind int) ([2]int, error) {
	return uninherited(func() ([2]int, error) { return unix.Socketpair(unix.AF_UNIX, kind, 0) })
}

func uninherited(open func() ([2]int, error)) ([2]int, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	ends, err := open()
	if err == nil {
		unix.CloseOnExec(ends[0])
		unix.CloseOnExec(ends[1])
	}
	return ends, err
}

// Listeners returns the users whose sockets of an address family listen on a TCP port.
func Listeners(byte, int) (users []int, err error) { return nil, errors.ErrUnsupported }

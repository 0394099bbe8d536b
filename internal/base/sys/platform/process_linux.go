//go:build !fletch_posix

package platform

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Linux is true for this version.
const Linux = true

// Executable returns the link in /proc.
func Executable() string { return "/proc/self/exe" }

// CodeFiles includes plugins and shared libraries.
func CodeFiles(proc Proc) (paths []string) {
	maps, _ := proc.ReadFile("/proc/self/maps") //nolint:errcheck // none is known then
	for line := range strings.Lines(string(maps)) {
		_, path, isFile := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
		if isFile && strings.Contains(line, " r-xp ") {
			paths = append(paths, "/"+path)
		}
	}
	return paths
}

// PIDSpace consists of the machine's boot ID and the PID namespace.
func PIDSpace(proc Proc) (string, error) {
	boot, err := proc.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, failed := proc.Readlink("/proc/self/ns/pid")
	return strings.TrimSpace(string(boot)) + "/" + namespace, errors.Join(err, failed)
}

// Started returns the ticks from the start of the machine to that of the process.
func Started(proc Proc, pid int) (when string, zombie bool) {
	stat, err := proc.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:])) // the name may contain anything
	const state, startTime = 0, 19                                            // fields 3 and 22 of proc(5)
	if err != nil || len(fields) <= startTime {
		return "", false
	}
	return fields[startTime], fields[state] == "Z"
}

// DieWithParent sets Pdeathsig.
func DieWithParent(attr *syscall.SysProcAttr, s syscall.Signal) *syscall.SysProcAttr {
	attr.Pdeathsig = s
	return attr
}

// WatchParent returns at once, because the kernel sends the signal.
func WatchParent(context.Context, syscall.Signal) {}

// Raise sends the signal to this thread.
func Raise(s syscall.Signal) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	return unix.Tgkill(os.Getpid(), unix.Gettid(), s)
}

// OpenPidfd needs Linux 5.3.
func OpenPidfd(pid int) (int, error) { return unix.PidfdOpen(pid, 0) }

// SignalPidfd calls pidfd_send_signal.
func SignalPidfd(fd int, s syscall.Signal) error { return unix.PidfdSendSignal(fd, s, nil, 0) }

// HasChildren is much cheaper than asking each thread in /proc.
func HasChildren() bool {
	err := unix.Waitid(unix.P_ALL, 0, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return !errors.Is(err, unix.ECHILD)
}

// DisableCoreDump sets a limit of 1, which keeps the kernel from piping the memory to a collector of core dumps. A
// limit of 0 would not.
func DisableCoreDump(pid int) {
	unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{Cur: 1, Max: 1}, nil) //nolint:errcheck // the limit is 0 already
}

// Pipe calls pipe2.
func Pipe() (ends [2]int, err error) {
	err = unix.Pipe2(ends[:], unix.O_CLOEXEC)
	return ends, err
}

// SocketPair uses SOCK_CLOEXEC.
func SocketPair(kind int) ([2]int, error) {
	return unix.Socketpair(unix.AF_UNIX, kind|unix.SOCK_CLOEXEC, 0)
}

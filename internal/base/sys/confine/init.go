package confine

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"fletch/internal/base/coord/backoff"
)

// The process that sets up the namespaces stays as their init process. The program must not be PID 1 itself: some programs name files after their PID, the
// kernel would ignore the signals that it sends to itself, and it would have to reap orphans.

// signaled is added to the number of the signal that has ended the program, to make the exit code of the init process.
const signaled = 128

// run runs the program, and ends this process when that has ended. The kernel then ends all that the program has started.
func (o *spec) run() error {
	files := make([]*os.File, o.Files)
	for i := range files {
		files[i] = os.NewFile(uintptr(i), "inherited")
	}
	if o.Later {
		unix.CloseOnExec(o.Files)
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, unix.SIGQUIT)
	signal.Ignore(unix.SIGTERM, unix.SIGINT, unix.SIGHUP) // the worker decides when to stop
	program, err := start(o.Program, o.Args, files)
	if err != nil {
		return err
	}
	if o.Later { // only now: a fork would inherit the open notice of a mask, which then could not be made read-only
		go serveMasker(os.NewFile(uintptr(o.Files), "masker"))
	}
	for _, f := range files[3:] { // the worker notices when the program closes them
		if err := f.Close(); err != nil {
			return err
		}
	}
	return Reap(program, signals)
}

// Reap does the work of PID 1: it forwards signals to the program and reaps orphans. When the program has ended, it exits with the program's
// status, as a shell would report it. It returns only on failure. Nothing else in this process may wait for a child.
func Reap(program *os.Process, signals <-chan os.Signal) error {
	go func() {
		for s := range signals {
			_ = program.Signal(s) //nolint:errcheck // it can only have ended
		}
	}()
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, 0, nil)
		switch {
		case err != nil && !errors.Is(err, unix.EINTR):
			return os.NewSyscallError("wait4", err)
		case pid != program.Pid:
		case status.Signaled():
			os.Exit(signaled + int(status.Signal()))
		default:
			os.Exit(status.ExitStatus())
		}
	}
}

func start(path string, args []string, files []*os.File) (p *os.Process, err error) {
	env := programEnvironment()
	err = backoff.RetryBusy(func() error {
		p, err = os.StartProcess(path, args, &os.ProcAttr{Files: files, Env: env})
		return err
	})
	return p, err
}

// Status converts the wait status of the init process to that of its program.
func Status(s syscall.WaitStatus) syscall.WaitStatus {
	if s.Exited() && s.ExitStatus() > signaled {
		return syscall.WaitStatus(s.ExitStatus() - signaled)
	}
	return s
}

// Program returns the PID of the program that an init process runs, or zero if it is not running. Both PIDs are those of the caller's namespace.
func Program(initPID int) int {
	lists, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", initPID))
	if err != nil {
		return 0
	}
	for _, path := range lists {
		var pid int
		if text, err := os.ReadFile(path); err == nil {
			if _, err := fmt.Sscan(string(text), &pid); err == nil {
				return pid // the others are orphans, which are younger
			}
		}
	}
	return 0
}

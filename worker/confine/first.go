package confine

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/backoff"
)

// The confining process stays the first one of the namespace. A program would be a bad first process: all of them would have the number 1, which some use
// in the names of their files, the kernel would ignore signals that they send to themselves, and they would have to reap orphans.

// signaled is added to the number of the signal that has ended the program, to make the exit code of the first process.
const signaled = 128

// run runs the program, and ends this process when that has ended. The kernel then ends all that the program has started.
func (o *order) run() error {
	files := make([]*os.File, o.Files)
	for i := range files {
		files[i] = os.NewFile(uintptr(i), "inherited")
	}
	if o.Later {
		unix.CloseOnExec(o.Files)
		go serveCurtain(os.NewFile(uintptr(o.Files), "curtain"))
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, unix.SIGQUIT)
	signal.Ignore(unix.SIGTERM, unix.SIGINT, unix.SIGHUP) // the worker says when it is time
	program, err := start(o.Program, o.Args, files)
	if err != nil {
		return err
	}
	for _, f := range files[3:] { // the worker notices when the program closes them
		if err := f.Close(); err != nil {
			return err
		}
	}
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
	err = RetryBusy(func() error {
		p, err = os.StartProcess(path, args, &os.ProcAttr{Files: files})
		return err
	})
	return p, err
}

// RetryBusy calls start again while it fails with ETXTBSY, for one to two seconds. A process that was forked while an executable was
// being written holds that file open for a moment.
func RetryBusy(start func() error) error {
	const retries = 12
	pauses := backoff.Backoff{First: time.Millisecond, Max: 512 * time.Millisecond}
	for try := 0; ; try++ {
		if err := start(); !errors.Is(err, unix.ETXTBSY) || try == retries {
			return err
		}
		time.Sleep(pauses.Next())
	}
}

// Status returns how a program has ended, from the status of the process that Prepare's command has started.
func Status(s syscall.WaitStatus) syscall.WaitStatus {
	if s.Exited() && s.ExitStatus() > signaled {
		return syscall.WaitStatus(s.ExitStatus() - signaled)
	}
	return s
}

// Program returns the number of the program, as this process sees it, or zero if it does not run. first is that of the process that Prepare's command has
// started.
func Program(first int) int {
	lists, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", first))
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

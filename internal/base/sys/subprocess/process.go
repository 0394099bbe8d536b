// Package subprocess runs the programs that operators exchange records with. A Process has pipes that never block, and ends with this
// process, even if that is killed. A Log takes its standard error. The package does not know what the pipes carry.
package subprocess

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	osexec "os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// guardScript kills its process group when its input ends. Only this process has the other end of that pipe, so the kernel closes it however
// this process ends. Pdeathsig alone would not reach the processes that a program starts.
const guardScript = `trap '' HUP INT QUIT TERM; read -r line; kill -s KILL 0`

// Process is a running program in a process group of its own. Only one goroutine may use it at a time.
type Process struct {
	Stdin, Stdout, Stderr Descriptor
	// backlog is the program's end of stdin. It tells how much the program has left unread, and while it is open, no write raises SIGPIPE.
	backlog *os.File
	exit    Descriptor    // reaches its end after done is closed
	done    chan struct{} // closed when the program has been reaped
	Err     error         // of its exit; valid once Exited returns true

	program *os.Process
	guard   *osexec.Cmd // leads the group; nil on a machine without a shell
	group   int         // zero once it is killed
	helpers sync.WaitGroup
}

// Start starts a program with the variables of this process and those in env. Unless it fails, the caller must call Close.
func Start(command string, args []string, env ...string) (_ *Process, err error) {
	c := &Process{done: make(chan struct{}), Stdin: -1, Stdout: -1, Stderr: -1, exit: -1}
	var theirs [4]*os.File
	defer func() {
		_, _ = theirs[1].Close(), theirs[2].Close() //nolint:errcheck // this process has written nothing to them
		if err != nil {
			_ = theirs[3].Close() //nolint:errcheck // likewise
			c.Close()
		}
	}()
	for i, ours := range []*Descriptor{&c.Stdin, &c.Stdout, &c.Stderr, &c.exit} {
		if theirs[i], err = ours.open(i == 0); err != nil {
			return nil, fmt.Errorf("make a pipe for %s: %w", command, err)
		}
		c.backlog = theirs[0]
	}
	if err := c.startGuard(); err != nil {
		return nil, fmt.Errorf("start a shell to guard %s: %w", command, err)
	}
	cmd := osexec.Command(command, args...) //nolint:noctx // Close kills it
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs[0], theirs[1], theirs[2]
	cmd.SysProcAttr = platform.DieWithParent(&syscall.SysProcAttr{Setpgid: true, Pgid: c.group}, syscall.SIGKILL)
	started := make(chan error, 1)
	c.helpers.Go(func() {
		runtime.LockOSThread() // Pdeathsig is sent when the thread ends that has started the program
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		if started <- err; err == nil {
			c.Err = cmd.Wait()
			close(c.done)
			_ = theirs[3].Close() //nolint:errcheck // nothing was written
		}
	})
	if err := <-started; err != nil {
		return nil, explainStart(command, err)
	}
	if c.program = cmd.Process; c.guard == nil {
		c.group = cmd.Process.Pid
	}
	return c, nil
}

func (c *Process) startGuard() error {
	guard := osexec.Command("/bin/sh", "-c", guardScript) //nolint:noctx // Close kills it
	guard.Env, guard.SysProcAttr = []string{}, &syscall.SysProcAttr{Setpgid: true}
	if _, err := guard.StdinPipe(); err != nil { // open until Wait
		return err
	}
	err := guard.Start()
	if err == nil {
		c.guard, c.group = guard, guard.Process.Pid
	} else if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// explainStart says what to do about a program that does not start.
func explainStart(command string, err error) error {
	switch {
	case errors.Is(err, osexec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: install the program, or the interpreter in its first line, on every machine that runs the job; "+
			"name a script by its path, such as ./mapper.py, and ship it to a cluster with fletch submit --file", err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, unix.ENOEXEC):
		return fmt.Errorf("%w: a script needs a first line with #! and chmod +x; or pass %s as an argument to its interpreter", err, command)
	}
	return err
}

// Exited reports whether the program has ended.
func (c *Process) Exited() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// Unread returns how many bytes are in the pipe to the program.
func (c *Process) Unread() int {
	return new(Descriptor(c.backlog.Fd())).Len()
}

// Notify calls ready from another goroutine once a pipe is ready, or after a second. If running is false, it ignores the program's exit.
func (c *Process) Notify(running bool, ready func(error)) {
	fds := c.events(true, running)
	c.helpers.Go(func() { ready(poll(fds, time.Second)) })
}

// Wait blocks until there is output or the program has exited, for d at most. If writing is set, room for input ends the wait too.
func (c *Process) Wait(writing bool, d time.Duration) error { return poll(c.events(writing, true), d) }

func (c *Process) events(writing, running bool) []unix.PollFd {
	fds := []unix.PollFd{{Fd: int32(c.Stdout), Events: unix.POLLIN}, {Fd: int32(c.Stderr), Events: unix.POLLIN}}
	if writing {
		fds = append(fds, unix.PollFd{Fd: int32(c.Stdin), Events: unix.POLLOUT})
	}
	if running {
		fds = append(fds, unix.PollFd{Fd: int32(c.exit), Events: unix.POLLIN})
	}
	return fds
}

func poll(fds []unix.PollFd, d time.Duration) error {
	_, err := unix.Poll(fds, int(d.Milliseconds()))
	return unlessTransient(err)
}

// Kill kills the group, and the program even if it has left the group.
func (c *Process) Kill() {
	if c.group != 0 {
		_ = unix.Kill(-c.group, unix.SIGKILL) //nolint:errcheck // it can only have ended
		c.group = 0
	}
	if c.program != nil {
		_ = c.program.Kill() //nolint:errcheck // likewise
	}
}

// Close kills the processes, waits for them, and closes the pipes. It may be called again.
func (c *Process) Close() {
	c.Kill()
	c.helpers.Wait()
	if c.guard != nil {
		_ = c.guard.Wait() //nolint:errcheck // it was killed
	}
	for _, d := range []*Descriptor{&c.Stdin, &c.Stdout, &c.Stderr, &c.exit} {
		d.Close()
	}
	_ = c.backlog.Close() //nolint:errcheck // it is only read
}

// Descriptor is this process's end of a pipe, which never blocks. It is negative once it is closed, so that poll ignores it.
type Descriptor int

// open makes a pipe, and returns its other end.
func (d *Descriptor) open(writes bool) (*os.File, error) {
	ends, err := platform.Pipe()
	if err != nil {
		return nil, err
	}
	if writes {
		ends[0], ends[1] = ends[1], ends[0]
	}
	*d = Descriptor(ends[0])
	return os.NewFile(uintptr(ends[1]), "pipe"), unix.SetNonblock(ends[0], true)
}

// IsOpen reports whether the descriptor is open.
func (d *Descriptor) IsOpen() bool { return *d >= 0 }

// Len returns how many bytes are in the pipe, or zero if the descriptor is closed.
func (d *Descriptor) Len() int { return platform.Unread(int(*d)) }

// Read returns zero if there is nothing to read now. It closes the descriptor at the end of the data.
func (d *Descriptor) Read(buf []byte) (int, error) {
	if !d.IsOpen() {
		return 0, nil
	}
	n, err := unix.Read(int(*d), buf)
	if n == 0 {
		d.Close()
	}
	return max(n, 0), unlessTransient(err)
}

// Write writes as much as the pipe has room for.
func (d *Descriptor) Write(data []byte) (int, error) {
	if len(data) == 0 {
		return 0, nil
	}
	n, err := unix.Write(int(*d), data)
	return max(n, 0), unlessTransient(err)
}

// Close may be called again.
func (d *Descriptor) Close() {
	if d.IsOpen() {
		_ = unix.Close(int(*d)) //nolint:errcheck // a pipe has no delayed errors
		*d = -1
	}
}

func unlessTransient(err error) error {
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
		return nil
	}
	return err
}

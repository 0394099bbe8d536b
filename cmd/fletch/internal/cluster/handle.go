package cluster

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// handle is a process to stop. Its pidfd always refers to this process. Without a pidfd, the start time of
// the process with the PID is checked before each use, because a PID may be reused.
type handle struct {
	*Process
	fd int // noPidfd: the kernel is older than Linux 5.3, or the container forbids pidfds
}

const noPidfd = -1

// handle returns the handle of the process that now has p's PID. This may be another process. ok is false if there is
// none.
func (p *Process) handle() (h handle, ok bool, err error) {
	fd, err := platform.OpenPidfd(p.PID)
	switch {
	case errors.Is(err, unix.ESRCH):
		return h, false, nil
	case errors.Is(err, unix.ENOSYS), errors.Is(err, unix.EPERM):
		return handle{p, noPidfd}, true, nil
	case err != nil:
		return h, false, fmt.Errorf("process %d of %s: %w", p.PID, p.ID, err)
	}
	return handle{p, fd}, true, nil
}

func (h handle) close() error {
	if h.fd == noPidfd {
		return nil
	}
	return unix.Close(h.fd)
}

// awaitEnd waits until a process that is no longer running has released its ports and locks. A killed process becomes a
// zombie when its first thread ends, but releases them only with its last thread.
func (p *Process) awaitEnd() error {
	if p.PID <= 0 || !p.is(readStat(p.PID)) { // its PID may now be that of a thread, for which PidfdOpen fails
		return nil
	}
	h, ok, err := p.handle()
	if err != nil || !ok {
		return err
	}
	gone := !p.is(readStat(p.PID)) // another process has the PID now
	if !gone {
		gone, err = h.waitGone(killTimeout)
	}
	if err == nil && !gone {
		err = fmt.Errorf("%s (process %d) was killed but has not ended: stop it, then try again", p.ID, p.PID)
	}
	return errors.Join(err, h.close())
}

// open returns the handle of a running process. ok is false if the process has ended.
func (p *Process) open() (h handle, ok bool, err error) {
	if !p.running() {
		return h, false, nil
	}
	h, ok, err = p.handle()
	if ok && !p.running() { // the PID may have been reused before it was opened
		return h, false, h.close()
	}
	return h, ok, err
}

// stop ends processes with SIGINT, and after grace with SIGKILL. It returns the IDs of those that were running, and of
// those among them that did not end in time. It does not use SIGTERM, because that makes a worker shut down gracefully,
// which is pointless when the whole cluster stops.
func stop(processes []*Process, grace time.Duration) (ended, killed []string, err error) {
	var open []handle
	var errs []error
	for _, p := range processes {
		h, ok, err := p.open()
		errs = append(errs, err)
		if ok {
			open = append(open, h)
			errs = append(errs, h.signal(unix.SIGINT))
		}
	}
	deadline := time.Now().Add(grace)
	for _, h := range open {
		exited, err := h.waitGone(time.Until(deadline))
		if !exited && err == nil {
			err = h.kill()
		}
		errs = append(errs, err, h.close())
		if err == nil {
			ended = append(ended, h.ID)
			if !exited {
				killed = append(killed, h.ID)
			}
			h.PID, h.Started, h.Boot = 0, 0, ""
		}
	}
	return ended, killed, errors.Join(errs...)
}

// killTimeout is how long the kernel may take to end a killed process.
const killTimeout = 5 * time.Second

// kill sends SIGKILL and waits for the end of the process.
func (h handle) kill() error {
	if err := h.signal(unix.SIGKILL); err != nil {
		return err
	}
	gone, err := h.waitGone(killTimeout)
	if err == nil && !gone {
		err = fmt.Errorf("%s (process %d) has not ended after SIGKILL: stop it, then try again", h.ID, h.PID)
	}
	return err
}

func (h handle) signal(s unix.Signal) error {
	var err error
	if h.fd != noPidfd {
		err = platform.SignalPidfd(h.fd, s)
	} else if h.running() {
		err = unix.Kill(h.PID, s)
	}
	if err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("send %v: %w", s, err)
	}
	return nil
}

// pollInterval is the time between two checks of a process without a pidfd.
const pollInterval = 20 * time.Millisecond

// waitGone waits until the process and all its threads have ended.
func (h handle) waitGone(wait time.Duration) (gone bool, err error) {
	deadline := time.Now().Add(wait)
	for {
		left := max(0, time.Until(deadline))
		if h.fd == noPidfd {
			if gone = h.gone(); gone || left == 0 {
				return gone, nil
			}
			time.Sleep(min(pollInterval, left))
			continue
		}
		fds := []unix.PollFd{{Fd: int32(h.fd), Events: unix.POLLIN}}
		n, err := unix.Poll(fds, int(left.Milliseconds()))
		if errors.Is(err, unix.EINTR) {
			continue
		}
		return n > 0, err
	}
}

// gone reports whether the process has ended. At most a zombie without threads may remain.
func (p *Process) gone() bool {
	s, err := readStat(p.PID)
	if !p.is(s, err) || s.state == 'X' {
		return true
	}
	threads, err := os.ReadDir("/proc/" + strconv.Itoa(p.PID) + "/task")
	return s.state == 'Z' && (err != nil || len(threads) <= 1)
}

package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"fletch/internal/base/auth/storecreds"
	"fletch/internal/base/sys/platform"
	"fletch/internal/cluster/submit/describe"
	"fletch/local"
)

// child is the running program of a job.
type child struct {
	cmd    *exec.Cmd
	status *os.File   // receives local.Main's status; a file, so that writing never blocks
	pipes  []*os.File // the ends that the relays read; none unless the job has secrets
	relays sync.WaitGroup
	config Config
	ended  chan error // receives the result of cmd.Wait; capacity 1
}

// statusFD is the child's descriptor of the status file: the first one of ExtraFiles.
const statusFD = 3

// start starts the program and then releases its file. It locks the caller to its thread until wait returns.
func start(ctx context.Context, p program, config Config) (*child, error) {
	// The kernel signals the child when this thread ends, not when this process does.
	runtime.LockOSThread()
	status, err := statusFile()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("make a file for the job's status: %w", err), p.release())
	}
	c := &child{cmd: exec.CommandContext(context.WithoutCancel(ctx), p.path, append(p.args, config.Args...)...), status: status, config: config, ended: make(chan error, 1)}
	c.cmd.Args[0] = p.name
	c.cmd.Stdin, c.cmd.Stdout, c.cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	c.cmd.ExtraFiles = []*os.File{status}
	c.cmd.Env = append(append(storecreds.Inherited(os.Environ(), config.Env), config.Env...), local.StatusEnv+"="+strconv.Itoa(statusFD))
	// An inherited value must not keep the job from running.
	c.cmd.Env = append(c.cmd.Env, local.RunsEnv+"="+config.Runs)
	// SIGTERM lets an orphaned child clean up: local.Main cancels the job and does not wait for functions that hang.
	c.cmd.SysProcAttr = platform.DieWithParent(&syscall.SysProcAttr{}, syscall.SIGTERM)
	if config.Mask != nil {
		err = c.startRelays()
	}
	if err == nil {
		err = c.cmd.Start()
	}
	if err = errors.Join(err, p.release()); err != nil {
		c.endRelays()
		return nil, errors.Join(err, status.Close())
	}
	go func() { c.ended <- c.cmd.Wait() }()
	return c, nil
}

// statusFile returns a file without a name. It is in memory, or in the system's temporary directory if the kernel has
// no memory files.
func statusFile() (*os.File, error) {
	if f, err := platform.MemoryFile("status"); err == nil {
		return f, nil
	}
	f, err := os.CreateTemp("", "fletch-status-")
	if err != nil {
		return nil, err
	}
	return f, os.Remove(f.Name())
}

// interruptDebounce is the time within which several signals count as one. local.Main does the same.
const interruptDebounce = 500 * time.Millisecond

// wait waits for the child and forwards signals to it. The first signal is forwarded; a later one kills the child.
func (c *child) wait(signals chan os.Signal) (code int, err error) {
	defer runtime.UnlockOSThread()
	defer c.status.Close()
	var first time.Time
	for {
		select {
		case s := <-signals:
			if first.IsZero() {
				first = time.Now()
				err = c.cmd.Process.Signal(s)
			} else if time.Since(first) >= interruptDebounce {
				err = c.cmd.Process.Kill()
			}
			if err != nil && !errors.Is(err, os.ErrProcessDone) {
				return 0, fmt.Errorf("forward a signal to the job: %w", err)
			}
		case err := <-c.ended:
			if len(c.pipes) > 0 {
				signal.Stop(signals) // if a reader such as a pager blocks the relays, the next signal ends this process
				c.endRelays()
			}
			return c.outcome(err, !first.IsZero())
		}
	}
}

// outcome returns how the child ended, and cleans up if the child could not.
func (c *child) outcome(err error, interrupted bool) (code int, _ error) {
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return 0, fmt.Errorf("wait for the job: %w", err)
	}
	state := c.cmd.ProcessState
	status, err := c.readStatus()
	if err != nil {
		return 0, fmt.Errorf("read the job's status: %w", err)
	}
	if !status.Ended || status.Code != local.ExitDone {
		local.Sweep(c.config.Local, status.Outputs) // a second signal stops the child immediately, without cleaning up
		if status.Checkpoints != "" && c.config.Resumable != nil {
			c.config.Resumable(status.Checkpoints)
		}
	}
	if status.Ended && (status.Publishing == "" || status.Code != local.ExitInterrupted) { // a second signal ends the child without a message
		return status.Code, nil // not the exit code of the process, which a second signal may have killed after that
	}
	var states []string
	if status.Printing {
		states = append(states, "standard output may be incomplete")
	}
	repeatable := status.Position || c.config.Local.RunID != ""
	if status.Publishing != "" && repeatable {
		states = append(states, "the job had begun to commit: repeat the command, which writes no record twice")
	}
	if status.Publishing != "" && !repeatable && len(status.Connectors) > 0 {
		states = append(states, "the job had begun to commit: before you run it again, check whether its records are in "+strings.Join(status.Connectors, ", "))
	}
	if status.Publishing != "" && !repeatable && len(status.Outputs) > 0 {
		states = append(states, fmt.Sprintf("the job had begun to publish its outputs: before you run it again, check whether _SUCCESS contains %s in %s",
			status.Publishing, strings.Join(status.Outputs, ", ")))
	}
	published := cmp.Or(strings.Join(states, "; "), nothingPublished)
	if len(status.Connectors) > 0 && !repeatable {
		published += "; what it has staged for " + strings.Join(status.Connectors, ", ") + " may be left"
	}
	// A signal to the process group may reach the child first.
	if interrupted || status.Ended || endedBy(state, os.Interrupt) || endedBy(state, syscall.SIGTERM) {
		return 0, fmt.Errorf("%w: %s", ErrInterrupted, published)
	}
	if state.ExitCode() == 0 && describe.AsksHelp(c.config.Args) { // package flag prints the help and ends the process
		return local.ExitDone, nil
	}
	return 0, endError(state, published)
}

const nothingPublished = "no output was published"

// endedBy reports whether a signal ended the process.
func endedBy(state *os.ProcessState, s os.Signal) bool {
	wait, ok := state.Sys().(syscall.WaitStatus)
	return ok && wait.Signaled() && wait.Signal() == s
}

// readStatus reads what the child wrote.
func (c *child) readStatus() (local.Status, error) {
	text, err := io.ReadAll(io.NewSectionReader(c.status, 0, math.MaxInt64)) // from the beginning, because the child has moved the shared offset
	return local.ParseStatus(string(text)), err
}

// endError explains why the child ended without a status from local.Main. published says what became of the outputs.
func endError(state *os.ProcessState, published string) error {
	switch {
	case endedBy(state, syscall.SIGKILL):
		return errors.New("the job's process was killed, which the kernel does if memory runs out: give the job less with --memory, or the machine more; " + published)
	case !state.Exited():
		return fmt.Errorf("the job's process was ended by a signal (%v); %s", state, published)
	case state.ExitCode() == 0:
		return errors.New("the job's process ended with exit code 0, but reported no result: its main function must call local.Main(Job), and its code must not call os.Exit")
	case state.ExitCode() == goCrash:
		return errors.New("the job's process ended with exit code 2: its code crashed (see Go's output above), refused its flags, or called os.Exit; " + published)
	}
	return fmt.Errorf("the job's process ended with exit code %d: its code called os.Exit or log.Fatal; %s", state.ExitCode(), published)
}

// goCrash is the exit code of a Go program after an unrecovered panic or a fatal error.
const goCrash = 2

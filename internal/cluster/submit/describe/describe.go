// Package describe asks a plugin for the graph of its job, in a child process of the caller, because a plugin can never be unloaded, and its
// code may do anything to a process. Job is the parent's side and Answer the child's.
package describe

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/auth/storecreds"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/platform"
	"fletch/internal/cluster/api"
)

// Config names the plugin whose graph is wanted. A zero field takes its default.
type Config struct {
	// Executable is the program that has the command "executor describe". Default: this program.
	Executable string
	// Path is the plugin's file.
	Path string
	// SHA256 is the expected digest of the file, in hexadecimal digits. Default: any.
	SHA256 string
	// Verified is the plugins.FileVersion of the file, if the caller has verified its checksum. The child does not hash that version again.
	Verified string
	// Fits says that this version has also passed plugins.Fits in the program Executable, so the child skips that.
	Fits bool
	// Args are the job's own arguments.
	Args []string
	// Submitted is the time of the job's submission, as in plan.Graph. Default: now.
	Submitted int64
	// Env are the job's variables and secrets, as NAME=value. They override this process's environment.
	Env []string
	// Mask is applied to what the job's code prints, and to its errors. Default: none.
	Mask *mask.Mask
	// Timeout is how long the plugin's code may take. Default: 30 s.
	Timeout time.Duration
	// Stderr receives what the job's code prints, such as its help, up to a limit. Default: it is dropped.
	Stderr io.Writer

	linger time.Duration // replaces lingerWait in tests
}

const (
	describeWait = 30 * time.Second
	// printedBytes is how much of the job's output is passed on.
	printedBytes = 1 << 20
	// lingerWait is how long processes that the job's code has started, and that have left its process group, may keep pipes
	// open.
	lingerWait = 500 * time.Millisecond
)

// UsageError is an error from the function Job: it does not accept the arguments.
type UsageError struct{ Err error }

func (e *UsageError) Error() string { return e.Err.Error() }

func (e *UsageError) Unwrap() error { return e.Err }

// Description is what a program says about a job.
type Description struct {
	Graph *plan.Graph
	// UsesTime says that the function Job has called Submitted.
	UsesTime bool
}

// Job asks a plugin for the graph of its job, with absolute paths of inputs and outputs. The plugin's code runs in
// a separate process, which has ended when Job returns. If the arguments ask for the job's help, the help is
// printed and the error is flag.ErrHelp. A mistake in the arguments is a UsageError. Any other error of the job's code
// has class fault.User or fault.Permanent, and may have a method Frames, as exec.OperatorError does.
func Job(ctx context.Context, config Config) (*Description, error) {
	config.Executable = cmp.Or(config.Executable, platform.Executable())
	if config.Stderr == nil {
		config.Stderr = io.Discard
	}
	// The kernel kills the child when this thread ends, which may be earlier than the process.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var d *describer
	err := backoff.RetryBusy(func() (err error) {
		d, err = startDescriber(config)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("start a process for the job's code: %w", err)
	}
	return d.wait(ctx, cmp.Or(config.Timeout, describeWait))
}

// describer is a running child.
type describer struct {
	cmd     *exec.Cmd
	args    []string // the job's
	mask    *mask.Mask
	printed *mask.Writer
	pipe    *os.File
	answer  chan []byte // everything that the child writes; capacity 1
	ended   chan error  // capacity 1: receives once the child has ended and can still be waited for
}

// The child's variables. They are not flags, because a program of any protocol must get far enough to state its own.
const (
	submittedEnv = "_FLETCH_SUBMITTED" // Config.Submitted
	verifiedEnv  = "_FLETCH_VERIFIED"  // Config.Verified
	fitsEnv      = "_FLETCH_FITS"      // Config.Fits
	protocolEnv  = "_FLETCH_PROTOCOL"  // the parent's api.Protocol
)

func startDescriber(config Config) (*describer, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	args := []string{"executor", "describe", "--sha256", config.SHA256, config.Path, "--"}
	d := &describer{
		cmd: exec.Command(config.Executable, append(args, config.Args...)...), args: config.Args, pipe: r, //nolint:noctx // wait ends it with its group
		mask: config.Mask, answer: make(chan []byte, 1), ended: make(chan error, 1),
	}
	d.cmd.Args[0], d.cmd.Env = "fletch", append(storecreds.Inherited(os.Environ(), config.Env), config.Env...)
	d.cmd.Env = append(d.cmd.Env, submittedEnv+"="+strconv.FormatInt(config.Submitted, 10), verifiedEnv+"="+config.Verified)
	d.cmd.Env = append(d.cmd.Env, protocolEnv+"="+strconv.Itoa(api.Protocol))
	d.cmd.Env = append(d.cmd.Env, fitsEnv+"="+strconv.FormatBool(config.Fits))
	d.printed = config.Mask.Writer(config.Stderr)
	printed := &truncatingWriter{w: d.printed, left: printedBytes}
	d.cmd.Stdout, d.cmd.Stderr = printed, printed
	d.cmd.ExtraFiles = []*os.File{w}
	d.cmd.SysProcAttr = platform.DieWithParent(&syscall.SysProcAttr{Setpgid: true}, syscall.SIGKILL)
	d.cmd.WaitDelay = cmp.Or(config.linger, lingerWait)
	err = d.cmd.Start()
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	go func() {
		answer, _ := io.ReadAll(io.LimitReader(r, maxAnswerBytes)) //nolint:errcheck // parseAnswer notices a truncated answer
		d.answer <- answer
	}()
	go func() { d.ended <- platform.AwaitExit(d.cmd.Process.Pid) }()
	return d, nil
}

// wait returns the child's answer, or why there is none. The child and all of its process group are gone then.
func (d *describer) wait(ctx context.Context, timeout time.Duration) (*Description, error) {
	late := time.NewTimer(timeout)
	defer late.Stop()
	var why error // set if the child did not end by itself
	select {
	case err := <-d.ended:
		d.ended <- err
	case <-late.C:
		why = errTimeout
	case <-ctx.Done():
		why = context.Cause(ctx)
	}
	if err := platform.KillGroup(d.cmd.Process.Pid); err != nil {
		return nil, fmt.Errorf("stop the process of the job's code: %w", err)
	}
	if err := errors.Join(<-d.ended, d.reap()); err != nil {
		return nil, fmt.Errorf("wait for the process of the job's code: %w", err)
	}
	d.printed.Flush() //nolint:errcheck // this is where errors would be shown
	a, err := parseAnswer(<-d.answer, d.mask)
	switch {
	case a.err != nil:
		return nil, a.err
	case a.complete():
		return &a.Description, nil
	case errors.Is(why, errTimeout):
		return nil, userf("%s did not return within %v", a.where(), timeout)
	case why != nil:
		return nil, why
	case err != nil:
		return nil, userf("the process of the job's code returned an invalid answer: %w", err)
	}
	if d.cmd.ProcessState.ExitCode() == 0 && AsksHelp(d.args) {
		return nil, flag.ErrHelp
	}
	return nil, diedError(a.where(), d.cmd.ProcessState)
}

// AsksHelp reports whether the arguments of a job ask for its help. Package flag's own flags print the help and end the
// process with exit code 0.
func AsksHelp(args []string) bool {
	return slices.ContainsFunc(args, func(a string) bool { return slices.Contains([]string{"-h", "--h", "-help", "--help"}, a) })
}

var errTimeout = errors.New("too late")

// reap waits for the child and closes its pipes, which other processes may still hold.
func (d *describer) reap() error {
	err := d.cmd.Wait()
	if _, ended := errors.AsType[*exec.ExitError](err); ended || errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	return errors.Join(err, d.pipe.SetReadDeadline(time.Now().Add(d.cmd.WaitDelay)))
}

// userf returns an error that the job's code has caused.
func userf(format string, args ...any) error {
	return fault.WithClass(fault.User, fmt.Errorf(format, args...))
}

// goCrash is the exit code of a Go program that ends with a fatal error or a panic.
const goCrash = 2

// diedError explains why a child may have ended without an answer.
func diedError(where string, state *os.ProcessState) error {
	wait, ok := state.Sys().(syscall.WaitStatus)
	switch {
	case ok && wait.Signaled() && wait.Signal() == syscall.SIGKILL:
		return userf("%s: its process was killed, probably because memory ran out", where)
	case ok && wait.Signaled():
		return userf("%s: a signal ended its process (%v)", where, wait.Signal())
	case state.ExitCode() == goCrash:
		return userf("%s ended its process with exit code %d: it crashed (see above), refused its flags, or called os.Exit", where, goCrash)
	}
	return userf("%s ended its process with exit code %d: return an error instead of calling os.Exit or log.Fatal", where, state.ExitCode())
}

// truncatingWriter passes on the first bytes and drops the rest.
type truncatingWriter struct {
	w    io.Writer
	left int
}

func (c *truncatingWriter) Write(p []byte) (int, error) {
	n := min(len(p), c.left)
	if n == 0 {
		return len(p), nil
	}
	c.left -= n
	if _, err := c.w.Write(p[:n]); err != nil {
		return 0, err
	}
	if c.left == 0 {
		fmt.Fprintf(c.w, "\n... (the rest is left out after %d bytes)\n", printedBytes)
	}
	return len(p), nil
}

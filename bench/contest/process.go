// Package contest lets programs do the same work and measures them as whole processes, from start to exit. They take
// turns, so that changes in the machine's speed affect all of them. A wrong result is an error, because the speed of a
// wrong program has no meaning.
package contest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"time"

	"fletch/bench/proc"
)

// Usage is what one run of a program used.
type Usage struct {
	Wall      time.Duration
	CPU       time.Duration // user and system, of the program and of the processes that it waited for; 0 if servers or a session do the work
	PeakBytes int64         // the memory peak: see proc.Memory; 0 if a small program ended before it was measured
	Output    Output
}

// process is a program to run.
type process struct {
	program     string
	args        []string
	env         []string // in addition to this process's environment
	servers     []int    // see Contestant
	metered     bool     // memory is watched while it runs; otherwise only the kernel's peak of the program is known
	reportsTime bool     // see Contestant
	session     *Session // if not nil, it gets the arguments, and no program starts
}

// run runs a program to its end. If ctx ends first, run kills the program and everything that it has started.
func run(ctx context.Context, p process) (Usage, error) {
	if p.session != nil {
		return p.session.run(ctx, p.args)
	}
	var output bytes.Buffer
	cmd := command(ctx, p.program, p.args, p.env)
	cmd.Stdout = &output
	cmd.Stderr = &output
	begin := time.Now()
	if err := cmd.Start(); err != nil {
		return Usage{}, err
	}
	meter := startMeter(p.watched(cmd.Process.Pid))
	err := cmd.Wait()
	wall := time.Since(begin)
	peak, meterErr := meter.stop()
	switch {
	case ctx.Err() != nil:
		return Usage{}, fmt.Errorf("%s: %w", cmd, context.Cause(ctx))
	case err != nil:
		return Usage{}, fmt.Errorf("%s: %w\n%s", cmd, err, output.Bytes())
	case meterErr != nil:
		return Usage{}, fmt.Errorf("measure the memory of %s: %w", cmd, meterErr)
	}
	if p.reportsTime {
		if wall, err = reportedTime(output.Bytes()); err != nil {
			return Usage{}, fmt.Errorf("%s: %w", cmd, err)
		}
	}
	u := Usage{Wall: wall, PeakBytes: peak}
	if len(p.servers) == 0 {
		u.CPU = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		exact, err := exactPeak(cmd.ProcessState)
		if err != nil {
			return Usage{}, err
		}
		u.PeakBytes = max(peak, exact)
	}
	return u, nil
}

// command returns a command that is killed with everything that it has started when ctx ends.
func command(ctx context.Context, program string, args, env []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

var timeLine = regexp.MustCompile(`(?m)^took (\S+)$`)

func reportedTime(output []byte) (time.Duration, error) {
	match := timeLine.FindSubmatch(output)
	if match == nil {
		return 0, fmt.Errorf("it did not print its time, only %q", output)
	}
	return time.ParseDuration(string(match[1]))
}

// watched returns the processes whose memory the meter watches.
func (p *process) watched(program int) []int {
	switch {
	case !p.metered:
		return nil
	case len(p.servers) > 0:
		return p.servers
	}
	return []int{program}
}

// exactPeak returns the largest resident memory of a program or of any process that it waited for. The kernel includes
// the memory that this process had when it started the program. A peak below that is unknown, and exactPeak returns 0.
// So this process must not hold much memory: a child makes the inputs, and results are read as streams.
func exactPeak(state *os.ProcessState) (int64, error) {
	self, err := proc.StatusOf(os.Getpid())
	if err != nil {
		return 0, err
	}
	if peak := state.SysUsage().(*syscall.Rusage).Maxrss << 10; peak > self.Peak {
		return peak, nil
	}
	return 0, nil
}

package worker

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/sys/platform"
)

// process is an executor's operating system process with everything that it starts: they share a process group.
type process struct {
	cmd     *exec.Cmd
	pipes   [2]*os.File // the agent's ends of standard output and standard error
	readers sync.WaitGroup
	mu      struct {
		sync.Mutex
		running bool // started and not reaped: its ID is still its own
		killed  bool // or must be killed as soon as it starts
	}
}

// environment lists the variables that an executor gets from the agent's environment. User code can't depend on any
// others.
var environment = []string{"PATH", "TZ", "LANG", failpoint.Variable}

// storeEnvironment matches the variables by which object stores and their credentials are found. An executor reads inputs and writes outputs there.
var storeEnvironment = regexp.MustCompile(`^(AWS_.*|GOOGLE_.*|GCE_.*|CLOUDSDK_.*|STORAGE_EMULATOR_HOST|AZURE_.*|IDENTITY_.*|MSI_.*|HOME|SSL_CERT_(FILE|DIR)|(?i:https?_proxy|no_proxy))$`)

// oomScore makes the kernel choose an executor, and not the agent or another program, when the machine runs out of memory.
const oomScore = 900

// command returns the command that runs the executable in dir.
func (ps *process) command(executable, dir string, inherited []*os.File) *exec.Cmd {
	cmd := &exec.Cmd{
		Path: executable, Args: []string{"fletch", "executor", "serve"}, Dir: dir, ExtraFiles: inherited,
		// With "crash" a dump has the stacks of all goroutines, including those that are running at that moment.
		Env:         []string{"TMPDIR=" + dir, "GOTRACEBACK=crash"},
		SysProcAttr: platform.DieWithParent(&syscall.SysProcAttr{Setpgid: true}, syscall.SIGKILL),
	}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); slices.Contains(environment, name) || storeEnvironment.MatchString(name) {
			cmd.Env = append(cmd.Env, variable)
		}
	}
	return cmd
}

// start starts the executable in dir, after prepare has completed the command. Its output goes to p.
func (ps *process) start(s *spawner, executable, dir string, prepare func(*exec.Cmd) error, inherited []*os.File, p *printed) error {
	stdout, err := ps.pipe(0)
	if err != nil {
		return err
	}
	defer stdout.Close()
	stderr, err := ps.pipe(1)
	if err != nil {
		return errors.Join(err, ps.pipes[0].Close())
	}
	defer stderr.Close()
	err = backoff.RetryBusy(func() error {
		ps.cmd = ps.command(executable, dir, inherited)
		ps.cmd.Stdout, ps.cmd.Stderr = stdout, stderr
		if err := prepare(ps.cmd); err != nil {
			return err
		}
		return s.start(ps.cmd)
	})
	if err != nil {
		return errors.Join(fmt.Errorf("start an executor: %w", err), ps.pipes[0].Close(), ps.pipes[1].Close())
	}
	ps.begin()
	ps.readers.Go(func() { p.read(ps.pipes[0], "stdout") })
	ps.readers.Go(func() { p.read(ps.pipes[1], "stderr") })
	limitCrashDamage(ps.cmd.Process.Pid)
	return nil
}

// begin allows signals. If the process was killed before it started, begin kills it now.
func (ps *process) begin() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.mu.running = true
	if ps.mu.killed {
		ps.signalLocked(-1, unix.SIGKILL)
	}
}

func (ps *process) pipe(i int) (theirs *os.File, err error) {
	ps.pipes[i], theirs, err = os.Pipe()
	return theirs, err
}

// limitCrashDamage disables core dumps and makes the process the first victim of the OOM killer. It ignores errors, because the kernel refuses to
// loosen a stricter limit: no core dumps at all, or a higher score for the whole container.
func limitCrashDamage(pid int) {
	platform.DisableCoreDump(pid)
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", pid), []byte(strconv.Itoa(oomScore)), 0) //nolint:errcheck // see above
}

// wait waits for the end of the process, kills the rest of its group, and reaps it. It then reads its output for at most drain.
func (ps *process) wait(drain time.Duration) (syscall.WaitStatus, error) {
	err := platform.AwaitExit(ps.cmd.Process.Pid)
	ps.mu.Lock()
	ps.signalLocked(-1, unix.SIGKILL)
	ps.mu.running = false
	ps.mu.Unlock()
	state, waitErr := ps.cmd.Process.Wait()
	// A process that has left the group may hold the pipes open for ever.
	for _, p := range ps.pipes {
		err = errors.Join(err, p.SetReadDeadline(time.Now().Add(drain)))
	}
	ps.readers.Wait()
	err = errors.Join(err, waitErr, ps.pipes[0].Close(), ps.pipes[1].Close())
	if state == nil {
		return 0, err
	}
	return state.Sys().(syscall.WaitStatus), err
}

// kill kills the process with its group, now or as soon as it starts.
func (ps *process) kill() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.mu.killed = true
	ps.signalLocked(-1, unix.SIGKILL)
}

// quit makes the process print its stacks and end. One that has not started has none, and is killed when it does.
func (ps *process) quit() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.mu.killed = ps.mu.killed || !ps.mu.running
	ps.signalLocked(1, unix.SIGQUIT)
}

// signalLocked sends a signal to the process, or to its group if sign is -1.
func (ps *process) signalLocked(sign int, signal syscall.Signal) {
	if ps.mu.running {
		_ = unix.Kill(sign*ps.cmd.Process.Pid, signal) //nolint:errcheck // it can only have ended
	}
}

// pid returns the ID of the process, or zero if it is not running.
func (ps *process) pid() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if !ps.mu.running {
		return 0
	}
	return ps.cmd.Process.Pid
}

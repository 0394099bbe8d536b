package cli

import (
	"bufio"
	"bytes"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/sys/unix"

	"fletch/test/internal/clitest"
)

// timeout is how long the effect of a signal, or a command that compiles nothing, may take. Only something that hangs takes that long.
const timeout = time.Minute

// signalFletch is the command
//
//	signal NAME TARGET CODE ARGUMENT...
//
// which runs fletch with a job that writes its process id to the file started, sends a signal once it has, and wants
// fletch to end with CODE, and the job's process to end. TARGET is fletch, job, both, or the group of both, as a terminal
// does it; twice is the group, and once more a little later. A CODE of -1 is that of a process that the signal killed. stdout, stderr and error look at what was printed.
func signalFletch(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 4 {
		ts.Fatalf("usage: signal NAME TARGET CODE ARGUMENT...")
	}
	// It is open for writing as well, so that reading waits for the job.
	fifo := ts.MkAbs("started")
	ts.Check(unix.Mkfifo(fifo, 0o600))
	defer os.Remove(fifo)
	started, err := os.OpenFile(fifo, os.O_RDWR, 0)
	ts.Check(err)
	defer started.Close()

	cmd := exec.Command(clitest.Fletch(), args[3:]...)
	cmd.Dir, cmd.Env = ts.MkAbs("."), clitest.ScriptEnvironment(ts)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr // the job has them, too: Wait returns when both processes have ended
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	ts.Check(cmd.Start())
	ended := make(chan struct{})
	go func() {
		cmd.Wait()
		started.Close() // ends the read below if the job never started
		close(ended)
	}()
	// This wait includes compiling the job, so only the timeout of go test limits it.
	line, readErr := bufio.NewReader(started).ReadString('\n')
	if readErr == nil {
		send(ts, args[0], args[1], cmd.Process.Pid, line)
	}
	late := time.AfterFunc(timeout, func() { unix.Kill(-cmd.Process.Pid, unix.SIGKILL) }) // what is left belongs to this group
	<-ended
	ts.Stdout().Write(stdout.Bytes())
	ts.Stderr().Write(stderr.Bytes())
	if !late.Stop() {
		ts.Fatalf("%s to %s: after %v there is still a process\n%s", args[0], args[1], timeout, stderr.String())
	}
	if readErr != nil {
		ts.Fatalf("the job did not start\n%s", stderr.String())
	}
	clitest.WantCode(ts, args[2], cmd.ProcessState.ExitCode())
}

// apart is how long after the first signal the second one counts separately: see local.Main.
const apart = 700 * time.Millisecond

func send(ts *testscript.TestScript, name, target string, fletch int, line string) {
	signal := unix.SignalNum("SIG" + name)
	job, err := strconv.Atoi(strings.TrimSpace(line))
	ts.Check(err)
	pids, ok := map[string][]int{
		"fletch": {fletch}, "job": {job}, "both": {job, fletch}, "group": {-fletch}, "twice": {-fletch, -fletch},
	}[target]
	if signal == 0 || !ok {
		ts.Fatalf("there is no signal %s or no target %s", name, target)
	}
	if target == "both" { // neither may see the other one end
		ts.Check(unix.Kill(fletch, unix.SIGSTOP))
	}
	for i, pid := range pids {
		if target == "twice" && i > 0 {
			<-time.After(apart)
		}
		if err := unix.Kill(pid, signal); err != nil && !errors.Is(err, unix.ESRCH) { // it may have ended because of the first one
			ts.Fatalf("send %s: %v", name, err)
		}
	}
}

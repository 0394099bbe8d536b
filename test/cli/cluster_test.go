package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"fletch/test/internal/clitest"
)

// latestJob is the command
//
//	latest NAME
//
// which sets the variable NAME to the ID of the latest job, and NAME_SHORT to the beginning of it.
func latestJob(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: latest NAME")
	}
	var jobs []struct{ ID string }
	ask(ts, &jobs, "job", "list", "--json", "--limit", "1")
	ts.Setenv(args[0], jobs[0].ID)
	ts.Setenv(args[0]+"_SHORT", jobs[0].ID[:len(jobs[0].ID)-2])
}

// clusterLeader is the command
//
//	leader NAME
//
// which sets the variable NAME to the address of the master that leads, and NAME_FOLLOWER to the ID of one that does not.
func clusterLeader(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: leader NAME")
	}
	var status struct {
		Masters []struct {
			ID, Address string
			Leader      bool
		}
	}
	ask(ts, &status, "cluster", "status", "--json")
	for _, m := range status.Masters {
		if m.Leader {
			ts.Setenv(args[0], m.Address)
		} else {
			ts.Setenv(args[0]+"_FOLLOWER", m.ID)
		}
	}
}

// ask parses the JSON that fletch prints.
func ask(ts *testscript.TestScript, answer any, args ...string) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, clitest.Fletch(), args...)
	cmd.Env = []string{"XDG_STATE_HOME=" + ts.Getenv("XDG_STATE_HOME"), "HOME=" + ts.MkAbs("."), "FLETCH_TIMEOUT=1m"}
	out, err := cmd.Output()
	ts.Check(err)
	ts.Check(json.Unmarshal(out, answer))
}

// interruptFletch is the command
//
//	interrupt CODE ARGUMENT...
//
// which runs fletch with a job that does not end, presses Ctrl-C when its first stage has started, and checks that fletch ends with CODE.
// The command error examines what it printed.
func interruptFletch(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: interrupt CODE ARGUMENT...")
	}
	cmd := exec.Command(clitest.Fletch(), args[1:]...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = append(clitest.ScriptEnvironment(ts), "XDG_STATE_HOME="+ts.Getenv("XDG_STATE_HOME"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	r, w, err := os.Pipe()
	ts.Check(err)
	cmd.Stdout, cmd.Stderr = ts.Stdout(), w
	ts.Check(cmd.Start())
	ts.Check(w.Close())
	stderr := bufio.NewReader(r)
	var printed strings.Builder
	for !strings.Contains(printed.String(), "stage 0 started") { // this may include compiling, so only the timeout of go test limits it
		line, err := stderr.ReadString('\n')
		printed.WriteString(line)
		if err != nil {
			ts.Fatalf("the job did not start\n%s", printed.String())
		}
	}
	ts.Check(cmd.Process.Signal(os.Interrupt))
	late := time.AfterFunc(timeout, func() { syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
	_, copyErr := io.Copy(&printed, stderr)
	err = cmd.Wait()
	_, writeErr := io.WriteString(ts.Stderr(), printed.String())
	ts.Check(copyErr)
	ts.Check(writeErr)
	ts.Check(r.Close())
	if !late.Stop() {
		ts.Fatalf("it has not ended %v after the interrupt", timeout)
	}
	ts.Logf("%v", err)
	clitest.WantCode(ts, args[0], cmd.ProcessState.ExitCode())
}

// fletchUntil is the command
//
//	until 'ARGUMENT...' PATTERN...
//
// which repeats fletch until it succeeds and its standard output matches every PATTERN. On a busy machine, a single look at a cluster may
// find an election, or a master that answers too late.
func fletchUntil(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: until 'ARGUMENT...' PATTERN...")
	}
	missing := func(pattern string) bool {
		return !regexp.MustCompile("(?m)" + pattern).MatchString(ts.ReadFile("stdout"))
	}
	for late := time.Now().Add(timeout); ; <-time.After(50 * time.Millisecond) {
		err := ts.Exec("fletch", strings.Fields(args[0])...)
		if err == nil && !slices.ContainsFunc(args[1:], missing) {
			return
		}
		if time.Now().After(late) {
			ts.Fatalf("after %v, fletch %s still does not print %q: %v", timeout, args[0], args[1:], err)
		}
	}
}

// awaitUnstaged is the command
//
//	unstaged
//
// which waits until results has no staging directory. A cluster removes one after its job has ended, and a command waits only briefly for that.
func awaitUnstaged(ts *testscript.TestScript, _ bool, _ []string) {
	for late := time.Now().Add(timeout); ; <-time.After(50 * time.Millisecond) {
		staged, err := filepath.Glob(ts.MkAbs("results/.*.fletch-*"))
		ts.Check(err)
		if len(staged) == 0 {
			return
		}
		if time.Now().After(late) {
			ts.Fatalf("after %v, %v is still there", timeout, staged)
		}
	}
}

//go:build integration

package cluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
)

// interrupted presses Ctrl-C at a command that shows a job, when the job has begun. It returns the command that returns to the job.
func interrupted(t *testing.T, c *harness.Cluster, args ...string) (back []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()
	cmd := c.Command(ctx, args...)
	pipe, err := cmd.StderrPipe()
	harness.Must(t, err)
	harness.Must(t, cmd.Start())
	var printed strings.Builder
	for lines := bufio.NewReader(pipe); ; {
		line, err := lines.ReadString('\n')
		printed.WriteString(line)
		if strings.HasPrefix(line, "stage 0 started") {
			harness.Must(t, cmd.Process.Signal(syscall.SIGINT))
		}
		if err == io.EOF {
			break
		}
		harness.Must(t, err)
	}
	cmd.Wait()
	said := regexp.MustCompile(`(?m)^fletch (job wait unruly-\S+) +returns to it$`).FindStringSubmatch(printed.String())
	if code := cmd.ProcessState.ExitCode(); code != 130 || said == nil {
		t.Fatalf("exit code %d\n%s", code, printed.String())
	}
	return strings.Fields(said[1])
}

// TestDetach presses Ctrl-C during a submit and a wait, returns as the message says, reads the job's log, runs into a timeout, and cancels.
func TestDetach(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	back := interrupted(t, c, "submit", "--single-attempts", plugin(t, "unruly"), "--wait", dir+"/free", "--output", dir+"/out")
	id := back[len(back)-1]
	if again := interrupted(t, c, back...); !slices.Equal(again, back) {
		t.Errorf("fletch %v is said to come back, then fletch %v", back, again)
	}
	c.Complains(t, 4, `it continues`, "job", "wait", "--quiet", "--timeout", "300ms", id)

	// The four splits that don't wait have logged one line each, and so have the others.
	logged := regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\dT\S+ ` + id + `_0\.0_([0-7])_\d+\.\d+ INFO split .*number=([0-7])`)
	harness.Eventually(t, "all tasks have logged", func() bool {
		found := map[string]bool{}
		for _, m := range logged.FindAllStringSubmatch(c.Run(t, 0, "job", "logs", id).Stdout, -1) {
			found[m[1]+m[2]] = m[1] == m[2]
		}
		return len(found) == 8
	})

	type outcome struct {
		harness.Result
		err error
	}
	waiter := make(chan outcome, 1)
	go func() {
		r, err := c.Execute(back...)
		waiter <- outcome{r, err}
	}()
	harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
	harness.Eventually(t, "running tasks count", func() bool { return c.Job(t, id).Counters["splits"] == 8 })
	c.Run(t, 0, "job", "cancel", id)
	r := <-waiter
	harness.Must(t, r.err)
	if r.Code != 5 || !strings.Contains(r.Stderr, "counters up to the cancellation\n  splits  8\n\nerror: job "+id+" was cancelled") {
		t.Errorf("exit code %d\n%s", r.Code, r.Stderr)
	}
	harness.Await(t, func() error { // staged files are removed after the job has ended
		entries, err := os.ReadDir(dir)
		if err == nil && len(entries) > 0 {
			err = fmt.Errorf("%v is left", entries)
		}
		return err
	})

	id = c.Detach(t, "--single-attempts", plugin(t, "unruly"), "--wait", dir+"/free", "--output", dir+"/out")
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	wantDigits(t, dir+"/out")
}

// TestCountersOfFailedJob fails at the last number, three times. The failed task counts once, with its last attempt.
func TestCountersOfFailedJob(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	id := c.Detach(t, "--single-attempts", plugin(t, "unruly"), "--do", "count", "--output", dir+"/out")
	r := c.Run(t, 1, "job", "wait", id)
	if !strings.Contains(r.Stderr, "counters up to the failure\n  failures  1\n\nerror: ") {
		t.Error(r.Stderr)
	}
	if counters := c.Job(t, id).Counters; counters["failures"] != 1 {
		t.Errorf("the counters are %v", counters)
	}
}

// TestLogLevel reads the log of a job as JSON, with and without its debug messages.
func TestLogLevel(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	for level, details := range map[string]int{"info": 0, "debug": 8} {
		output := t.TempDir() + "/out"
		id := c.Detach(t, "--single-attempts", "--log-level", level, plugin(t, "unruly"), "--output", output)
		c.Run(t, 0, "job", "wait", "--quiet", id)
		log := c.Run(t, 0, "job", "logs", "--follow", "--json", id).Stdout
		typed := regexp.MustCompile(`"message":"split","attrs":\{"operator":"Process [^"]+","number":\d\}`)
		if len(typed.FindAllString(log, -1)) != 8 || strings.Count(log, `"level":"DEBUG"`) != details {
			t.Errorf("at the level %s, the log is\n%s", level, log)
		}
	}
}

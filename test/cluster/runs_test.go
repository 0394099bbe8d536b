//go:build integration

package cluster

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/client"
	"fletch/report"
	"fletch/test/harness"
)

// nightly is the directory of the job repeated.
type nightly string

// newNightly returns a directory with the input a, whose gate is closed.
func newNightly(t *testing.T) nightly {
	n := nightly(touch(t, t.TempDir(), "gate"))
	harness.Must(t, os.Mkdir(string(n)+"/in", 0o700))
	n.add(t, "a")
	return n
}

func (n nightly) add(t *testing.T, line string) {
	harness.Must(t, os.WriteFile(string(n)+"/in/"+line, []byte(line+"\n"), 0o600))
}

func (n nightly) args(t *testing.T, flags ...string) []string {
	return append(flags, plugin(t, "repeated"), string(n))
}

func (n nightly) awaitGate(t *testing.T) {
	harness.Await(t, func() error { return os.Remove(string(n) + "/gate.reached") })
}

func (n nightly) open(t *testing.T) { harness.Must(t, os.Remove(string(n)+"/gate")) }

// commitHalf runs a plugin that commits only the first output, because a file has taken the place of the second.
func (n nightly) commitHalf(t *testing.T, c *harness.Cluster, job, run string) {
	t.Helper()
	touch(t, string(n), "gate")
	harness.Must(t, os.RemoveAll(string(n)+"/gate.reached"))
	id := c.Detach(t, "--id", run, job, string(n))
	n.awaitGate(t)
	second := string(n) + "/second"
	existed := os.Rename(second, second+".aside") == nil
	touch(t, string(n), "second")
	n.open(t)
	c.Complains(t, 1, "second.*repeat the command", "job", "wait", id)
	harness.Must(t, os.Remove(second))
	if existed {
		harness.Must(t, os.Rename(second+".aside", second))
	}
}

// want checks the lines of both outputs, and that nothing is left beside them.
func (n nightly) want(t *testing.T, want string) {
	t.Helper()
	for _, output := range []string{"/first", "/second"} {
		var lines []string
		for _, text := range harness.Parts(t, string(n)+output) {
			lines = append(lines, strings.Fields(string(text))...)
		}
		if slices.Sort(lines); strings.Join(lines, " ") != want {
			t.Errorf("%s has %q, want %s", output, lines, want)
		}
	}
	harness.Await(t, func() error {
		if left, _ := filepath.Glob(string(n) + "/.*"); len(left) > 0 {
			return errors.New(left[0] + " is left")
		}
		return nil
	})
}

// background starts a command. Its standard error is complete after Wait.
func background(t *testing.T, c *harness.Cluster, args ...string) (*exec.Cmd, *bytes.Buffer) {
	cmd, stderr := c.Command(t.Context(), args...), &bytes.Buffer{}
	cmd.Stderr = stderr
	harness.Must(t, cmd.Start())
	return cmd, stderr
}

func dial(t *testing.T, c *harness.Cluster) *client.Client {
	cluster, err := client.Dial(t.Context(), strings.Split(c.Addresses(), ","))
	harness.Must(t, err)
	t.Cleanup(func() { cluster.Close() })
	return cluster
}

// TestJoinRun repeats a command whose submitter was killed. The next run waits meanwhile.
func TestJoinRun(t *testing.T) {
	t.Parallel()
	c, n := sharedCluster(t), newNightly(t)
	killed, _ := background(t, c, n.args(t, "submit", "--id", "monday")...)
	n.awaitGate(t)
	harness.Must(t, killed.Process.Kill())
	killed.Wait()
	id := c.Detach(t, n.args(t, "--id", "monday")...)
	if j := c.Job(t, id); j.RunID != "monday" || j.State != report.Running || c.Detach(t, n.args(t, "--id", "monday")...) != id {
		t.Fatalf("the command has not joined the run: %+v", j)
	}
	n.add(t, "b")
	next, err := dial(t, c).Run(t.Context(), plugin(t, "repeated"), client.Submission{Args: []string{string(n)}, RunID: "tuesday", Waiting: func(reason string) {
		if strings.Contains(reason, id) {
			n.open(t)
		}
	}})
	if err != nil || next.RunID != "tuesday" || next.InputFiles != 1 || c.Job(t, id).State != report.Succeeded {
		t.Errorf("%+v: %v", next, err)
	}
	n.want(t, "a b")
}

// TestStampedRun repeats a run whose outputs are named after its time. Its empty input causes a warning.
func TestStampedRun(t *testing.T) {
	t.Parallel()
	c, dir := sharedCluster(t), t.TempDir()
	harness.Must(t, os.Mkdir(dir+"/in", 0o700))
	job, args := plugin(t, "repeated"), []string{dir, "/out/150405.000000"}
	first, err := dial(t, c).Run(t.Context(), job, client.Submission{Args: args, RunID: "monday"})
	harness.Must(t, err)
	if stored := c.Job(t, first.ID).Warnings; len(stored) != 1 || !slices.Equal(stored, first.Warnings) {
		t.Fatalf("Run returns the warnings %q, and the cluster has %q", first.Warnings, stored)
	}
	for name, want := range map[string]int{"monday": 0, "tuesday": 2} { // once in the JSON, and once for people
		words := append([]string{"submit", "--quiet", "--json", "--id", name, job}, args...)
		text, err := c.Command(t.Context(), words...).CombinedOutput()
		if err != nil || strings.Count(string(text), first.Warnings[0]) != want {
			t.Errorf("%s: %v: %s", name, err, text)
		}
	}
	if outputs, _ := filepath.Glob(dir + "/out/*/first"); len(outputs) != 2 {
		t.Errorf("two runs have written %v", outputs)
	}
}

// TestTakeOverRun destroys the cluster of a run.
func TestTakeOverRun(t *testing.T) {
	t.Parallel()
	lost, c, n := ownCluster(t), sharedCluster(t), newNightly(t)
	id := lost.Detach(t, n.args(t, "--id", "monday", "--lease", "600ms")...)
	n.awaitGate(t)
	leases := map[string]bool{}
	harness.Eventually(t, "the lease is renewed", func() bool {
		text, err := os.ReadFile(string(n) + "/.second.fletch-.cluster/" + id + "-3/lease")
		harness.Must(t, err)
		leases[string(text)] = true
		return len(leases) > 3
	})
	executors := fletch.Executors(lost.Workers...)
	for _, p := range lost.Processes() {
		fletch.Kill(t, p.PID)
	}
	fletch.Gone(t, executors...)
	n.open(t)
	n.add(t, "b")
	for range 2 { // it has its original files, and then it has succeeded
		c.Run(t, 0, n.args(t, "submit", "--id", "monday")...)
		n.want(t, "a")
	}
	harness.Must(t, lost.Down())
	ownCluster(t).Run(t, 0, n.args(t, "submit", "--id", "monday")...)
	n.want(t, "a")
}

// TestFinishRun fails the commit of the second output. The next command finishes that before it reads what is new, even with --detach.
func TestFinishRun(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	for _, next := range []*harness.Cluster{c, ownCluster(t)} {
		n := newNightly(t)
		n.commitHalf(t, c, plugin(t, "repeated"), "monday")
		harness.Must(t, os.Remove(string(n)+"/in/a")) // only the staged parts have its line
		n.add(t, "b")
		r := next.Run(t, 0, n.args(t, "submit", "--detach", "--id", "tuesday")...)
		if !strings.Contains(r.Stderr, "finishes the commit of an earlier run") {
			t.Errorf("the command says %q", r.Stderr)
		}
		next.Run(t, 0, "job", "wait", strings.TrimSpace(r.Stdout))
		n.want(t, "a b")
	}
}

// TestRepairRuns redoes a run, abandons one that is half committed, and rebuilds the outputs.
func TestReplacePartitions(t *testing.T) {
	t.Parallel()
	c, out := sharedCluster(t), t.TempDir()+"/out"
	c.Run(t, 0, "submit", plugin(t, "daily"), out, "1:rain", "2:rain")
	c.Run(t, 0, "submit", "--overwrite", "--id", "fix", plugin(t, "daily"), out, "2:sun", "3:sun")
	c.Run(t, 0, "submit", plugin(t, "daily"), out, "3:snow")
	c.Run(t, 0, "submit", "--id", "fix", "--redo", plugin(t, "daily"), out, "2:sun", "3:sun")
	parts, err := filepath.Glob(out + "/*/part-*")
	harness.Must(t, err)
	var got []string
	for _, part := range parts {
		text, err := os.ReadFile(part)
		harness.Must(t, err)
		got = append(got, strings.Fields(string(text))[1:]...)
	}
	if want := []string{"rain", "sun", "snow"}; !slices.Equal(got, want) {
		t.Errorf("the days have %q, want %q", got, want)
	}
}

func TestRepairRuns(t *testing.T) {
	t.Parallel()
	c, n := sharedCluster(t), newNightly(t)
	in := string(n) + "/in/"
	prints := func(pattern string, args ...string) {
		t.Helper()
		if text := c.Run(t, 0, args...).Stdout; !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("%q prints nothing that matches %s:\n%s", args, pattern, text)
		}
	}
	n.open(t)
	c.Run(t, 0, n.args(t, "submit", "--id", "monday")...)
	prints(`"earlier_outputs": [^}]*"rows": 1`, n.args(t, "submit", "--json", "--id", "monday")...)
	harness.Must(t, os.WriteFile(in+"a", []byte("a1\na2\n"), 0o600))
	prints(`^run monday `, n.args(t, "runs", "find", in+"a")...)
	prints(`"notes": \[\s*"the redo`, n.args(t, "run", "--id", "monday", "--redo", "--explain", "--json")...)
	c.Complains(t, 2, "needs the name of a run", n.args(t, "submit", "--redo")...)
	c.Run(t, 0, n.args(t, "submit", "--id", "monday", "--redo")...)
	prints(`monday \(redo\)\n`, "job", "list", "--limit", "1000")
	n.want(t, "a1 a2")

	n.add(t, "b")
	n.commitHalf(t, c, plugin(t, "repeated"), "tuesday")
	harness.Must(t, os.Rename(in+"b", in+".b")) // only the staged parts have its line
	abandon := n.args(t, "runs", "abandon", "--id", "tuesday")
	c.Complains(t, 1, "nothing has changed", abandon...)
	prints(`monday .* redone +2 +2\ntuesday .* unfinished +1 +1 \w+\n`, n.args(t, "runs", "list")...)
	confirmed := c.Command(t.Context(), abandon...)
	confirmed.Stdin = strings.NewReader("yes\n")
	if text, err := confirmed.CombinedOutput(); err != nil || !strings.Contains(string(text), "second  missing") {
		t.Fatalf("%v: %s", err, text)
	}
	prints(`"state": "partial"`, n.args(t, "runs", "show", "--json", "--id", "tuesday")...)

	harness.Must(t, os.Rename(in+".b", in+"b"))
	c.Complains(t, 1, "second lacks the rows of run tuesday.*--rebuild", n.args(t, "submit", "--id", "wednesday")...)
	rebuild := client.Submission{Args: []string{string(n)}, RunID: "all", Rebuild: true}
	_, err := dial(t, c).Run(t.Context(), plugin(t, "repeated"), rebuild)
	harness.Must(t, err)
	c.Run(t, 0, n.args(t, "submit", "--id", "wednesday")...)
	n.want(t, "a1 a2 b")
}

func TestCancelOnInterrupt(t *testing.T) {
	t.Parallel()
	c, n := sharedCluster(t), newNightly(t)
	cmd, stderr := background(t, c, n.args(t, "submit", "--cancel-on-interrupt", "--id", "monday")...)
	n.awaitGate(t)
	harness.Must(t, cmd.Process.Signal(syscall.SIGTERM))
	if err := cmd.Wait(); err == nil || !strings.Contains(stderr.String(), "was cancelled") {
		t.Errorf("%v: %s", err, stderr)
	}

	n = newNightly(t)
	cluster, ended := dial(t, c), make(chan error, 1)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var j client.Job
	go func() {
		var err error
		j, err = cluster.Run(ctx, plugin(t, "repeated"), client.Submission{Args: []string{string(n)}, CancelWithContext: true})
		ended <- err
	}()
	n.awaitGate(t)
	if interrupt(); <-ended == nil || c.Job(t, j.ID).State != report.Cancelled {
		t.Errorf("%+v", j)
	}
}

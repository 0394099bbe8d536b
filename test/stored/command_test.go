package stored

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/diag/failpoint"
)

// command runs a job in a process of its own, so that a failpoint can kill it.
type command struct {
	job      string // a key of jobs
	args     []string
	settings []string // environment variables
}

func (c command) with(settings ...string) command {
	c.settings = slices.Concat(c.settings, settings)
	return c
}

// execute returns what the job has printed, and its exit code, which is -1 if it was killed.
func (c command) execute(t *testing.T) (printed string, code int) {
	t.Helper()
	process := exec.CommandContext(t.Context(), "/proc/self/exe", c.args...)
	process.Env = slices.Concat(os.Environ(), c.settings, []string{jobVariable + "=" + c.job, "TMPDIR=" + t.TempDir()})
	out, err := process.CombinedOutput()
	if process.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), process.ProcessState.ExitCode()
}

func (c command) succeed(t *testing.T) (printed string) {
	t.Helper()
	printed, code := c.execute(t)
	if code != 0 {
		t.Fatalf("%v ends with %d:\n%s", c, code, printed)
	}
	return printed
}

// fail wants the job to fail with a text.
func (c command) fail(t *testing.T, text string) {
	t.Helper()
	if printed, code := c.execute(t); code != 1 || !strings.Contains(printed, text) {
		t.Fatalf("%v ends with %d, want 1 and the text %q:\n%s", c, code, text, printed)
	}
}

// stop wants the job to stop, with each of some texts.
func (c command) stop(t *testing.T, texts ...string) {
	t.Helper()
	printed, code := c.with("FLETCH_JSON=1").execute(t)
	lacks := func(text string) bool { return !strings.Contains(printed, text) }
	if code != 1 || lacks(`"stopped": true`) || slices.ContainsFunc(texts, lacks) {
		t.Fatalf("%v ends with %d, want a stop with the texts %q:\n%s", c, code, texts, printed)
	}
}

// die wants the job to be killed.
func (c command) die(t *testing.T) {
	t.Helper()
	// On other machines, the tests can't see that the process has ended, and wait for its lease to expire.
	if printed, code := c.with("FLETCH_LEASE=100ms").execute(t); code != -1 {
		t.Fatalf("%v was not killed, and ends with %d:\n%s", c, code, printed)
	}
}

func (c command) killAfterFirstCommit(t *testing.T) {
	t.Helper()
	const committed failpoint.Point = "sink.committed" // not every release has the constant
	points := t.TempDir()
	must(t, os.Chmod(points, 0o700))
	must(t, failpoint.Arm(points, committed, failpoint.Order{Action: failpoint.Kill, Passage: 1}))
	c.with(failpoint.Variable + "=" + points).die(t)
}

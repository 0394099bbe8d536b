//go:build integration

package cluster

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/report"
	"fletch/test/harness"
)

// TestCodeGoesWrong runs jobs at the same time whose functions do what recover can't catch. Only these jobs may fail, with the reason and
// the place. A job that runs beside them on the same workers loses no attempt. Nor does a job whose last task takes longer than an attempt
// may run without progress.
func TestCodeGoesWrong(t *testing.T) {
	t.Parallel()
	const stuckAfter = 12 * time.Second // how long an attempt may go without finishing a record; longer than a busy machine stalls
	c := ownCluster(t, "FLETCH_STUCK_AFTER="+stuckAfter.String())
	unruly := plugin(t, "unruly")
	dir := t.TempDir()
	neighbour := c.Detach(t, "--single-attempts", unruly, "--name", "neighbour", "--wait", dir+"/free", "--output", dir+"/neighbour")
	harness.Eventually(t, "the neighbour is half done", func() bool { return halfDone(c.Job(t, neighbour)) })
	slow := c.Detach(t, unruly, "--name", "slow", "--slow", (stuckAfter / 6).String(), "--output", dir+"/slow")

	// An executor that holds too much is killed after two seconds, whether or not it has printed its stacks by then: a deep one
	// takes longer, and so may the other on a busy machine. The operators are named in each case. There, memory and stacks may also fill so
	// slowly that the attempt counts as stuck first; worker.TestMemory accepts nothing but the message about memory.
	const place = `.*unruly/main\.go:\d+`
	const stuck = `finished no record.*Process at` + place
	const tooMuch = `the job used \d+ MiB on this worker, but its share is \d+ MiB.*\(Numbers at.*Process at` + place
	wrong := map[string]string{
		"error":    `Process \(unruly/main\.go:\d+\), at .*: I do not like this`,
		"panic":    `Process \(unruly/main\.go:\d+\), at .*: panic: I do not like this.*unruly\.act` + place,
		"exit":     `exited with code 3: does the job call os\.Exit or log\.Fatal\?.*"last words"`,
		"deep":     `(stack overflow.*unruly\.deep` + place + `|` + stuck + `|` + tooMuch + `)`,
		"race":     `concurrent map writes.*unruly\.race` + place,
		"allocate": `(` + stuck + `|` + tooMuch + `)`,
		"block":    `finished no record.*unruly\.act` + place,
		"spin":     `finished no record.*unruly\.act` + place,
	}
	jobs := map[string]string{}
	for what := range wrong {
		jobs[what] = c.Detach(t, unruly, "--name", what, "--do", what, "--output", dir+"/"+what)
	}
	for _, what := range []string{"block", "spin"} { // all three attempts could take longer than a command may
		for retries := 1; retries <= 2; retries++ {
			harness.Eventually(t, what+" is tried again", func() bool {
				j := c.Job(t, jobs[what])
				return j.State == report.Failed || len(j.Stages) > 0 && j.Stages[0].Attempts >= 8+retries
			})
		}
	}
	for what, id := range jobs {
		r := c.Run(t, 1, "job", "wait", "--quiet", id)
		if !regexp.MustCompile(`(?s)^error: .*` + wrong[what]).MatchString(r.Stderr) {
			t.Errorf("%s: no error that matches %q\n%s", what, wrong[what], r.Stderr)
		}
		if _, err := os.Stat(dir + "/" + what); err == nil {
			t.Errorf("%s: there is an output", what)
		}
	}

	if j := c.Job(t, neighbour); j.State != report.Running || j.Stages[0].Completed != 4 {
		t.Errorf("the neighbour: %+v", j)
	}
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", neighbour)
	wantDigits(t, dir+"/neighbour")
	c.Run(t, 0, "job", "wait", "--quiet", slow)
	wantDigits(t, dir+"/slow")
	for _, id := range []string{neighbour, slow} {
		for _, s := range c.Job(t, id).Stages {
			if s.Attempts != s.Tasks {
				t.Errorf("%s: stage %d took %d attempts for %d tasks", id, s.ID, s.Attempts, s.Tasks)
			}
		}
	}
	for _, p := range append(c.Masters, c.Workers...) {
		healthy(t, p)
	}
	harness.Await(t, func() error { // the staging directory of a failed job is removed after the job has ended
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			if e.Name() != "free" && e.Name() != "neighbour" && e.Name() != "slow" {
				return fmt.Errorf("%s is left", e.Name())
			}
		}
		return err
	})
}

// TestRunOn has a job that waits for a worker with its label and enough memory. That worker runs as many tasks at once as fit.
func TestRunOn(t *testing.T) {
	t.Parallel()
	c, dir := ownCluster(t, "FLETCH_LABELS=gpu"), t.TempDir() // its workers are too small
	id := c.Detach(t, "--single-attempts", plugin(t, "unruly"), "--label", "gpu", "--wait", dir+"/free", "--output", dir+"/out")
	harness.Eventually(t, "the job says what it needs", func() bool { return strings.Contains(c.Job(t, id).Waits, "--labels gpu --memory 1050MiB") })
	w := addLeaver(t, c, "large", "--labels", "gpu,a100", "--dedicated", "--slots", "8", "--memory", "3GiB")
	harness.Eventually(t, "two tasks wait", func() bool { s := c.Job(t, id).Stages[0]; return s.Completed == 4 && s.Running == 2 })
	if list := c.Run(t, 0, "node", "list").Stdout; !regexp.MustCompile(`large .* 8 +2 .* a100,gpu \(dedicated\)`).MatchString(list) {
		t.Errorf("the workers:\n%s", list)
	}
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	wantDigits(t, dir+"/out")
	if s := c.Job(t, id).Stages; !strings.HasPrefix(s[0].Needs, "the label gpu and 700") || s[1].Needs != "" {
		t.Errorf("the stages: %+v", s)
	}
	w.terminate()
	w.ended()
}

// halfDone reports whether an unruly job has done everything that it can before it is released. It was submitted with --single-attempts: a
// waiting task is slow, and second attempts would fill the cluster's slots.
func halfDone(j report.Job) bool {
	return len(j.Stages) > 0 && j.Stages[0].Tasks == 8 && j.Stages[0].Completed == 4 && j.Stages[0].Running == 4
}

// wantDigits checks the output of an unruly job.
func wantDigits(t *testing.T, dir string) {
	t.Helper()
	var lines []string
	for _, text := range harness.Parts(t, dir) {
		lines = append(lines, strings.Fields(strings.TrimPrefix(string(text), "key,value\n"))...)
	}
	slices.Sort(lines)
	const want = "0,104858 1,104858 2,104858 3,104858 4,104858 5,104858 6,104857 7,104857 8,104857 9,104857" // 2^20 numbers
	if got := strings.Join(lines, " "); got != want {
		t.Errorf("%s holds %s", dir, got)
	}
}

// TestDeclarationGoesWrong runs jobs whose function Job fails, where the job is submitted or only on a worker.
func TestDeclarationGoesWrong(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	unruly := plugin(t, "unruly")
	dir := t.TempDir()
	input := dir + "/input"
	for i, test := range []struct {
		flags, want string
		code        int
	}{
		{"--here error", `I do not like this`, 2},
		{"--here panic", `panic: I do not like this.*unruly\.act.*unruly/main\.go:\d+`, 1},
		{"--here exit", `exit code 3: return an error instead of calling os\.Exit`, 1},
		{"--here block", `did not return within 30s`, 1},
		{"--there error", `failed on this worker, but not where the job was submitted: I do not like this`, 1},
		{"--there panic", `failed on this worker.*panic: I do not like this`, 1},
		{"--there exit", `while it loaded the job.*exited with code 3.*os\.Exit`, 1},
		{"--there race", `while it loaded the job.*concurrent map writes.*unruly\.race.*unruly/main\.go:\d+`, 1},
		{"--there differ", `operator \d is Filter .* it was submitted as Process .* must build the same graph`, 1},
		{"--there vanish --input " + input, `/input`, 1},
		{"--sources 120", `more than 1000000 tasks, the limit`, 1},
	} {
		t.Run(test.flags, func(t *testing.T) {
			t.Parallel()
			if strings.Contains(test.flags, input) {
				harness.Must(t, os.WriteFile(input, []byte("a line\n"), 0o600))
			}
			args := append([]string{"submit", "--quiet", unruly, "--output", fmt.Sprint(dir, "/", i)}, strings.Fields(test.flags)...)
			c.Complains(t, test.code, test.want, args...)
		})
	}
}

// TestOutputExists creates the output before a job begins, and before it ends.
func TestOutputExists(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	harness.Must(t, os.WriteFile(dir+"/out", []byte("mine"), 0o600))
	c.Complains(t, 1, `/out.* exists`, "submit", "--quiet", plugin(t, "wordcount"), "--input", texts(t), "--output", dir+"/out")

	id := c.Detach(t, "--single-attempts", plugin(t, "unruly"), "--wait", dir+"/free", "--output", dir+"/later")
	harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
	harness.Must(t, os.WriteFile(dir+"/later", []byte("mine"), 0o600))
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Complains(t, 1, `/later appeared while the job ran`, "job", "wait", "--quiet", id)
	for _, name := range []string{"/out", "/later"} {
		if text, err := os.ReadFile(dir + name); err != nil || string(text) != "mine" {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
}

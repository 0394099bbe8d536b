package browser

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
)

const causes = "../cluster/testdata/jobs/causes"

// TestCauses runs jobs that are slow for a reason, and reads on their reports what that is.
func TestCauses(t *testing.T) {
	c := fletch.Shared(t, size)
	for _, test := range []struct {
		name  string
		flags []string
		wants []string
	}{
		{"key", []string{"--half", "--splits", "64"}, []string{`\d\d% of the records have the key “the”. One task gets all of them`, `GroupByKey \(causes/main.go:\d+\)`}},
		{"memory", []string{"--splits", "96", "--pause"}, []string{`The tasks of stage \d had too little memory.*--memory`}},
	} {
		t.Run(test.name, func(t *testing.T) {
			report, run := filepath.Join(t.TempDir(), "job.html"), []string{"run", "--memory", "1GiB"}
			if test.name == "memory" {
				run = []string{"run", "--memory", "64MiB", "--partitions", "8"} // more partitions would fit
			}
			r := c.Run(t, 0, slices.Concat(run, []string{"--report", report, fletch.Plugin(t, causes), "--output", filepath.Join(t.TempDir(), "out")}, test.flags)...)
			b := open(t, "file://"+report)
			b.sees("What to do")
			b.sees(test.wants...)
			if !regexp.MustCompile(test.wants[0]).MatchString(strings.Join(strings.Fields(r.Stderr), " ")) {
				t.Errorf("the summary lacks the advice:\n%s", r.Stderr)
			}
		})
	}
}

// TestWordCount counts the words of a text on the cluster. One word is half of it.
func TestWordCount(t *testing.T) {
	c := fletch.Shared(t, size)
	var text bytes.Buffer
	for i := range 4_000_000 {
		fmt.Fprintf(&text, "the w%x\n", i%50_000)
	}
	input := filepath.Join(t.TempDir(), "text")
	harness.Must(t, os.WriteFile(input, text.Bytes(), 0o600))
	id := c.Detach(t, "--single-attempts", "--partitions", "8", fletch.Plugin(t, causes), "--input", input, "--output", filepath.Join(t.TempDir(), "out"))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	report := filepath.Join(t.TempDir(), "job.html")
	c.Run(t, 0, "job", "report", id, "-o", report)
	open(t, "file://"+report).sees("succeeded", `(4\d|5\d)% of the records [^\n]*have the key “the”`)
}

// TestSlowWorker names the worker that is slow.
func TestSlowWorker(t *testing.T) {
	c := fletch.Shared(t, size)
	id := c.Detach(t, "--single-attempts", fletch.Plugin(t, causes), "--worker", c.Workers[1].ID, "--output", filepath.Join(t.TempDir(), "out"))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	b := open(t, page(t, c))
	b.follow("causes")
	b.sees("Worker w2 is slow: a task of stage 0 takes", `Look at what else runs on its machine`)
}

package top

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"fletch/client"
	"fletch/report"
)

// TestLines draws a cluster with more workers than the terminal has rows. Its job has finished the first of two stages, and the second is not planned.
// The share of a job with calls is that of its requests, whatever its tasks and other stages have done.
func TestCalls(t *testing.T) {
	calls := report.Stage{ID: 1, Tasks: 16, Completed: 8, Running: 8, Concurrency: 100}
	calls.Metrics.RowsIn, calls.Metrics.Calls.Done = 1000, 250
	v := View{Jobs: []client.Job{{ID: "enrich", State: report.Running, Stages: []report.Stage{{Tasks: 1, Completed: 1}, calls, {ID: 2}}}}}
	if text := strings.Join(v.Lines(100, 20), "\n"); !strings.Contains(text, "[==        ] 25%") {
		t.Error(text)
	}
}

func TestLines(t *testing.T) {
	v := View{Jobs: []client.Job{
		{ID: "later", State: report.Failed, Error: "bad \x1b[2Jluck\nand more"},
		{ID: "long", State: report.Running, Stages: []report.Stage{{Tasks: 8, Completed: 8}, {ID: 1}}},
	}}
	for i := range 100 {
		v.Status.Workers = append(v.Status.Workers, client.Worker{ID: fmt.Sprint("w", i), State: "ready", Slots: 2})
	}
	v.Status.Workers[77].State = "aside"
	v.Status.Workers[0].ResidentBytes, v.Status.Workers[0].MemoryBytes = 12<<20, 2<<30
	lines := v.Lines(80, 23)
	text := strings.Join(lines, "\n")
	for _, want := range []string{
		`(?m)^w0 .* 12\.0 MiB of 2\.0 GiB +-$`, `(?m)^w77 +suspended`, `(?m)^and \d+ more workers$`, `(?m)^long +running +\[=====     \].*\nlater +failed .*bad \?\[2Jluck$`,
	} {
		if len(lines) > 23 || !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("want %s in 23 rows:\n%s", want, text)
		}
	}
}

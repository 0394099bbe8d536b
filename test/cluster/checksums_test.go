//go:build integration

package cluster

import (
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/report"
	"fletch/test/harness"
)

// TestLossOfOtherRecords kills the only worker when most tasks of the last stage have finished. These must run again
// if, and only if, the tasks before them give other records the second time.
func TestLossOfOtherRecords(t *testing.T) {
	t.Parallel()
	const records, tasks, finished = 4800, 12, 8
	fickle := plugin(t, "fickle")
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "1GiB", Slots: 1})
	last := func(j report.Job) (s report.Stage) {
		for _, o := range j.Stages {
			if o.Tasks == tasks {
				s = o
			}
		}
		return s
	}
	lines := func(dir string) (all []string) {
		for _, text := range harness.Parts(t, dir) {
			all = append(all, strings.Fields(string(text))...)
		}
		slices.Sort(all)
		return all
	}
	for shape, differs := range map[string]bool{"map-order": true, "random": true, "count": false} {
		dir := t.TempDir()
		id := c.Detach(t, "--single-attempts", fickle, "--shape", shape, "--wait", dir+"/free", "--output", dir)
		harness.Eventually(t, "most tasks have finished", func() bool { return last(c.Job(t, id)).Completed >= finished })
		executors := fletch.Executors(c.Workers...)
		fletch.Kill(t, c.Workers[0].PID)
		fletch.Gone(t, executors...)
		harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
		harness.Must(t, c.Up())
		c.Run(t, 0, "job", "wait", "--quiet", id)

		before, after := lines(dir+"/before"), lines(dir+"/after")
		if len(before) != records || !slices.Equal(before, after) {
			t.Errorf("%s: the outputs differ, and have %d and %d lines", shape, len(before), len(after))
		}
		done := c.Job(t, id)
		told := slices.ContainsFunc(done.Events, func(e report.Event) bool {
			return strings.Contains(e.Text, "other records")
		})
		if restarted := last(done).Attempts >= tasks+finished; restarted != differs || told != differs {
			t.Errorf("%s: %d attempts at %d tasks, and the events %v", shape, last(done).Attempts, tasks, done.Events)
		}
	}
}

//go:build integration

package masters

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fletch/client"
	"fletch/internal/base/sys/disktest"
	"fletch/report"
	"fletch/test/harness"
)

// describedJob matches a job's ID and state in the text that describes a directory.
var describedJob = regexp.MustCompile(`(?m)^job (\S+) (\w+),`)

// TestEarlierDirectories starts clusters from the directories of the releases that have no fixture here. Package
// replica has them, and compares their jobs in detail.
func TestEarlierDirectories(t *testing.T) {
	lockAddresses(t)
	job := fletch.Plugin(t, "../../cluster/testdata/jobs/unruly")
	testdata := here(t, "../../../master/internal/replica/testdata")
	for name, l := range map[string]layout{
		"format3-log":      {"bf47677548608bba", "127.0.0.1:28185", "127.0.0.1:15253"}, // 1.0
		"format3-snapshot": {"bf47677548608bba", "127.0.0.1:28185", "127.0.0.1:15253"}, // 1.0
		"format3-1.7":      {"34183535bd6fd292", "127.0.0.1:15595", "127.0.0.1:26301"},
		"format3-1.8":      {"6e96cb4c73e5e9c1", "127.0.0.1:24026", "127.0.0.1:31569"},
	} {
		t.Run(name, func(t *testing.T) {
			description, err := os.ReadFile(filepath.Join(testdata, name+".txt"))
			harness.Must(t, err)
			t.Chdir(t.TempDir())
			harness.Must(t, os.MkdirAll("cluster/m1", 0o700))
			disktest.Unpack(t, filepath.Join(testdata, name+".tar.gz"), "cluster/m1")
			c := l.start(t)
			repeatUnfinished(t, c, job)
			stop(t, c)

			c = l.start(t)
			jobs := describedJob.FindAllStringSubmatch(string(description), -1)
			for _, was := range jobs {
				wantState(t, c, was[1], report.State(was[2]))
			}
			if listed, _, err := dial(t, c).Jobs(t.Context(), 100); err != nil || len(listed) != len(jobs)+1 {
				t.Errorf("the cluster has %d jobs, and the release had %d: %v", len(listed), len(jobs), err)
			}
		})
	}
}

// wantState checks that an ended job has kept its state, and that any other has failed with advice.
func wantState(t *testing.T, c *harness.Cluster, id string, was report.State) {
	t.Helper()
	j := c.Job(t, id)
	ok := j.State == was
	if !client.Ended(was) {
		ok = j.State == report.Failed && strings.Contains(j.Error, "submit it again")
	}
	if !ok {
		t.Errorf("job %s was %s, and is %s: %s", id, was, j.State, j.Error)
	}
}

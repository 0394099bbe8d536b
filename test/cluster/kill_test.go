//go:build integration

package cluster

import (
	"os"
	"strings"
	"testing"

	"fletch/report"
	"fletch/test/harness"
)

// TestKills kills the leader, a worker and an executor while a job runs, and each time compares the output with that of a quiet run. At the
// end it kills the masters.
func TestKills(t *testing.T) {
	t.Parallel()
	unruly := plugin(t, "unruly")
	usual := size
	usual.Environment = []string{"FLETCH_ELECTION_TIMEOUT=500ms"} // the test waits for several elections
	c := fletch.Cluster(t, usual)
	dir := t.TempDir()
	c.Run(t, 0, "submit", "--quiet", "--partitions", "3", unruly, "--output", dir+"/quiet")
	wantDigits(t, dir+"/quiet")

	// disturb causes a fault while a job is half done, and returns how many attempts the job's tasks had.
	disturb := func(name string, event func(id string)) (again int) {
		id := c.Detach(t, "--single-attempts", "--partitions", "3", unruly, "--wait", dir+"/free-"+name, "--output", dir+"/"+name)
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
		event(id)
		harness.Must(t, os.WriteFile(dir+"/free-"+name, nil, 0o600))
		c.Run(t, 0, "job", "wait", "--quiet", id)
		harness.Same(t, dir+"/"+name, dir+"/quiet")
		return repeated(c.Job(t, id))
	}
	if again := disturb("executor", func(string) {
		fletch.KillExecutors(t, c.Workers...)
	}); again < 4 || again > 8 { // a task may move to the other worker before the executors there have ended, too
		t.Errorf("%d attempts were made again after the executors were gone, 4 ran", again)
	}
	if again := disturb("leader", func(id string) {
		fletch.Kill(t, c.Leader(t).PID)
		harness.Eventually(t, "the next leader knows the four attempts that ran under the one before", func() bool {
			return c.Job(t, id).Stages[0].Running == 4
		})
	}); again != 0 {
		t.Errorf("%d attempts were made again after the leader was gone", again)
	}
	harness.Must(t, c.Up())
	if again := disturb("worker", func(string) {
		w := c.Busy(t)
		executors := fletch.Executors(*w)
		fletch.Kill(t, w.PID)
		fletch.Gone(t, executors...)
	}); again < 1 || again > 4 {
		t.Errorf("%d completed tasks ran again after a worker was gone that had some of four", again)
	}

	t.Run("masters", func(t *testing.T) { takeMastersAway(t, c, dir) })
}

// repeated counts the attempts of a job beyond one for each task.
func repeated(j report.Job) (again int) {
	for _, s := range j.Stages {
		again += s.Attempts - s.Tasks
	}
	return again
}

// takeMastersAway kills a quorum of the masters, then the last one, and then stops the whole cluster normally. Each time the cluster
// continues with its history of four jobs.
func takeMastersAway(t *testing.T, c *harness.Cluster, dir string) {
	before := c.Run(t, 0, "job", "list", "--json").Stdout
	for _, gone := range [][]int{{c.Masters[0].PID, c.Masters[1].PID}, {c.Masters[2].PID}} {
		fletch.Kill(t, gone...)
		c.Complains(t, 3, `lead`, "submit", "--timeout", "1s", plugin(t, "unruly"), "--output", dir+"/none")
		c.Complains(t, 3, `lead`, "job", "list", "--timeout", "1s") // a leader that has not stepped down yet needs a quorum to answer
	}
	harness.Must(t, c.Up())
	if after := c.Run(t, 0, "job", "list", "--json").Stdout; after != before || strings.Count(after, `"succeeded"`) != 4 {
		t.Errorf("the history was\n%s\nand is\n%s", before, after)
	}
	c.Run(t, 0, "cluster", "down", "--dir", c.Dir)
	c.Complains(t, 3, `lead`, "job", "list", "--timeout", "1s")
	harness.Must(t, c.Up())
	if after := c.Run(t, 0, "job", "list", "--json").Stdout; after != before {
		t.Errorf("the history was\n%s\nand is\n%s", before, after)
	}
	c.Run(t, 0, "submit", "--quiet", "--partitions", "3", plugin(t, "unruly"), "--output", dir+"/again")
	harness.Same(t, dir+"/again", dir+"/quiet")
}

//go:build integration

package cluster

import (
	"encoding/json"
	"flag"
	"fmt"
	"testing"

	"fletch/report"
	"fletch/test/harness"
	"fletch/test/internal/randomjob"
	"fletch/test/seed"
)

var (
	randomJobs = flag.Int("jobs", len(randomjob.GatedSteps()), "how many jobs lose a worker in TestRandomJobs; a sixth as many have a slow task")
	habitList  = flag.String("habits", randomjob.AllHabits, "what the functions of TestRandomJobs do")
)

// TestRandomJobs runs jobs whose functions draw random numbers, range over maps, reuse buffers and change their
// arguments. After a fault, the outputs must still be those of one sequential execution.
func TestRandomJobs(t *testing.T) {
	t.Parallel()
	habits, err := randomjob.ParseHabits(*habitList)
	harness.Must(t, err)
	steps := randomjob.GatedSteps()
	first := seed.Get(t)
	each := func(name string, n int, run disturbedRun) {
		for s := first; s < first+uint64(n); s++ {
			t.Run(fmt.Sprintf("%s/%s=%d", name, seed.Variable, s), func(t *testing.T) {
				t.Parallel()
				checkRandomJob(t, randomjob.New(s, steps[s%uint64(len(steps))], habits), run)
			})
		}
	}
	each("killed", *randomJobs, killWorkerAtGate)
	each("slow", *randomJobs/6, holdTaskAtGate)
}

// disturbedRun runs a job to its end under a fault. The outputs go to dir.
type disturbedRun func(t *testing.T, c *harness.Cluster, job randomjob.Job, dir string)

// checkRandomJob gives the job a new cluster, because a worker that is lost repeatedly gets no more tasks.
func checkRandomJob(t *testing.T, job randomjob.Job, run disturbedRun) {
	job.Rows = 4000
	job.TextBytes = 6000  // smaller partitions would share a task
	job.FromSlice = false // one task would read it, and its worker might survive
	job.Gate.Dir = t.TempDir()
	t.Log(job)
	dir := t.TempDir()
	// With one slot each, both workers get tasks of each stage, and finish one before they begin the next.
	c := fletch.Cluster(t, harness.Size{
		Masters: 1, Workers: 2, Slots: 1, Memory: "1GiB", Environment: []string{"FLETCH_UNCONFINED=true"},
	})
	run(t, c, job, dir)
	harness.Must(t, job.Check(dir))
}

// killWorkerAtGate runs a job, and kills a worker while the stage that reads the random results is half done. The other
// worker keeps what it has made of the lost results.
func killWorkerAtGate(t *testing.T, c *harness.Cluster, job randomjob.Job, dir string) {
	job.Gate.Places = len(c.Workers)
	id := submitRandom(t, c, job, dir, "--single-attempts")
	harness.Await(t, func() error {
		if job.Gate.Full() {
			return nil
		}
		j := c.Job(t, id)
		if j.Error != "" {
			t.Fatal(j.Error)
		}
		return fmt.Errorf("a worker has no task at the gate: %+v", j.Stages)
	})
	before := c.Job(t, id)
	fletch.Kill(t, c.Workers[0].PID)
	harness.Must(t, job.Gate.Open())
	c.Run(t, 0, "job", "wait", "--quiet", id)

	after := map[int]report.Stage{}
	for _, s := range c.Job(t, id).Stages {
		after[s.ID] = s
	}
	var halfDone bool
	var again int
	for _, s := range before.Stages {
		halfDone = halfDone || s.Running > 0 && s.Completed > 0
		if s.Tasks > 0 && s.Completed == s.Tasks {
			again += after[s.ID].Attempts - s.Attempts
		}
	}
	if !halfDone || again == 0 {
		t.Errorf("the fault has missed: a stage was half done: %t; %d finished tasks ran again", halfDone, again)
	}
}

// holdTaskAtGate runs a job with an attempt that never ends, so that a speculative one has to replace it.
func holdTaskAtGate(t *testing.T, c *harness.Cluster, job randomjob.Job, dir string) {
	job.Gate.Places = 1
	id := submitRandom(t, c, job, dir)
	c.Run(t, 0, "job", "wait", "--quiet", id)
	if !job.Gate.Full() {
		t.Error("the fault has missed: no task was held")
	}
}

func submitRandom(t *testing.T, c *harness.Cluster, job randomjob.Job, dir string, flags ...string) (id string) {
	t.Helper()
	description, err := json.Marshal(job)
	harness.Must(t, err)
	plugin := fletch.Plugin(t, "testdata/jobs/random")
	return c.Detach(t, append(flags, "--partitions", "8", plugin, "--job", string(description), "--output", dir)...)
}

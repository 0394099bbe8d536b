//go:build integration

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/client"
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/internal/base/diag/failpoint"
	"fletch/local"
	"fletch/report"
	"fletch/test/harness"
	"fletch/test/loopback"
	"fletch/test/servers"
)

// TestLoop kills a worker and then the leader in the middle of a loop of 60 rounds.
func TestLoop(t *testing.T) {
	t.Parallel()
	armed := size
	armed.Failpoints = true
	c, dir := fletch.Cluster(t, armed), t.TempDir()
	var chain strings.Builder
	for i := range 60 {
		fmt.Fprintf(&chain, "%02d %02d\n", i, i+1)
	}
	harness.Must(t, os.WriteFile(dir+"/edges", []byte(chain.String()), 0o600))
	job := []string{"--partitions", "3", plugin(t, "components"), "--input", dir + "/edges", "--output"}
	c.Run(t, 0, append(append([]string{"run"}, job...), dir+"/quiet")...)

	worker := c.Arm(t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Kill, Passage: 40})
	leader := c.Arm(t, failpoint.MasterApplied, failpoint.Order{Action: failpoint.Kill, Passage: 100})
	id := c.Detach(t, append(job, dir+"/out")...)
	worker()
	harness.Must(t, c.Up())
	leader()
	harness.Must(t, c.Up())
	summary := c.Run(t, 0, "job", "wait", id)
	harness.Same(t, dir+"/out", dir+"/quiet")
	if j := c.Job(t, id); len(j.Loops) != 1 || j.Loops[0].Rounds != 60 || len(j.Stages) > 15 || !strings.Contains(summary.Stdout+summary.Stderr, "converged after 60 rounds") {
		t.Errorf("%+v\n%s", j, summary.Stderr)
	}
	harness.Await(t, func() error { return absent(dir + "/.out.checkpoints") })
}

// TestLoopWithSpreadState kills a worker in a loop whose state one task writes and several read, before and after the
// state is first saved.
func TestLoopWithSpreadState(t *testing.T) {
	t.Parallel()
	armed := size
	armed.Failpoints, armed.Masters, armed.Workers = true, 1, 1 // the only worker has the state
	c, dir := fletch.Cluster(t, armed), t.TempDir()
	text := []byte("Key,Value\n")
	for n := range 60_000 {
		text = fmt.Appendf(text, "%d,%d\n", n, n)
	}
	harness.Must(t, os.WriteFile(dir+"/pairs.csv", text, 0o600))
	job := []string{plugin(t, "halving"), dir + "/pairs.csv"}
	c.Run(t, 0, "run", job[0], job[1], dir+"/quiet")

	for _, commits := range []int{50, 140} { // a round has nine tasks
		out := fmt.Sprintf("%s/out-%d", dir, commits)
		killed := c.Arm(t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Kill, Passage: commits})
		id := c.Detach(t, job[0], job[1], out)
		killed()
		harness.Must(t, c.Up())
		c.Run(t, 0, "job", "wait", id)
		harness.Same(t, out, dir+"/quiet")
		j := c.Job(t, id)
		wentBack := slices.ContainsFunc(j.Events, func(e report.Event) bool { return strings.Contains(e.Text, "goes back from round") })
		if mapping, reducing := j.Stages[1].Tasks, j.Stages[2].Tasks; !wentBack || mapping < 2*reducing {
			t.Errorf("killed after %d commits: %d map tasks, %d reduce tasks, events %v", commits, mapping, reducing, j.Events)
		}
	}
}

func absent(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		return errors.Join(fmt.Errorf("%s is left", path), err)
	}
	return nil
}

// TestResume fails a job after its checkpoint, and resumes it in each way that a user can.
func TestResume(t *testing.T) {
	t.Parallel()
	store := servers.S3At(t, loopback.Address())
	within := size
	within.Masters, within.Environment = 1, store.Environment
	c, job := fletch.Cluster(t, within), plugin(t, "resumed")
	cluster, err := client.Dial(t.Context(), strings.Split(c.Addresses(), ","))
	harness.Must(t, err)
	defer cluster.Close()
	withJSON := func(args ...string) (j report.Job) {
		harness.Must(t, json.Unmarshal([]byte(c.Run(t, 0, args...).Stdout), &j))
		return j
	}
	for name, way := range map[string]struct {
		fail   string
		resume func(checkpoints, dir string) report.Job
	}{
		"submit": {"run", func(checkpoints, dir string) report.Job {
			return withJSON("submit", "--json", "--resume", "--checkpoints", checkpoints, job, dir)
		}},
		"run": {"submit", func(checkpoints, dir string) report.Job {
			if plan := c.Run(t, 0, "run", "--explain", "--resume", "--checkpoints", checkpoints, job, dir).Stdout; !strings.Contains(plan, "checkpoint times is used") {
				t.Errorf("the plan does not say what is used:\n%s", plan)
			}
			return withJSON("run", "--json", "--resume", "--checkpoints", checkpoints, job, dir)
		}},
		"client": {"submit", func(checkpoints, dir string) report.Job {
			done, err := cluster.Run(t.Context(), job, client.Submission{Args: []string{dir}, Resume: true, Checkpoints: checkpoints})
			harness.Must(t, err)
			return done.Job
		}},
	} {
		dir, checkpoints := t.TempDir(), "s3://"+store.Bucket+"/"+name
		c.Complains(t, 1, "(?s)late is there.*this resumes the job.*\n  .*fletch "+way.fail+" --resume .*--checkpoints", way.fail, "--quiet", "--checkpoints", checkpoints, job, touch(t, dir, "late"))
		if name == "client" {
			if done, err := cluster.Run(t.Context(), job, client.Submission{Args: []string{dir}, Checkpoints: checkpoints}); err == nil || done.Checkpoints != checkpoints {
				t.Errorf("checkpoints in %q: %v", done.Checkpoints, err)
			}
		}
		harness.Must(t, os.Rename(dir+"/late", dir+"/early"))
		done := way.resume(checkpoints, dir)
		got, err := local.Collect(t.Context(), csvio.Read[engine.KV[int64, bool]](engine.NewJob("result"), done.Outputs[0].Path))
		if err != nil || len(got) != 1 || got[0] != engine.Pair[int64](1000, true) || !strings.Contains(fmt.Sprint(done.Notes), "checkpoint times is used") {
			t.Errorf("%s: %v, after %q: %v", name, got, done.Notes, err)
		}
		harness.Await(t, func() error { return absent(filepath.Join(store.Dir, name, "fletch-run")) })
	}
}

// touch makes a file, and returns its directory.
func touch(t *testing.T, dir, name string) string {
	harness.Must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	return dir
}

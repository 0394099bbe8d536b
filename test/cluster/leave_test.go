//go:build integration

package cluster

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
)

// leaver is a worker in addition to those of its cluster.
type leaver struct {
	t   *testing.T
	cmd *exec.Cmd
	log string // the file
}

// addLeaver starts a worker and waits until it is a member.
func addLeaver(t *testing.T, c *harness.Cluster, id string, flags ...string) *leaver {
	t.Helper()
	dir := t.TempDir()
	w := &leaver{t: t, log: dir + "/log"}
	log, err := os.Create(w.log)
	harness.Must(t, err)
	defer log.Close()
	w.cmd = c.Command(t.Context(), append([]string{"worker", "--id", id, "--dir", dir + "/worker", "--slots", "2", "--memory", "512MiB"}, flags...)...)
	w.cmd.Stderr = log
	harness.Must(t, w.cmd.Start())
	w.says("connected to the leader")
	return w
}

func (w *leaver) says(text string) {
	w.t.Helper()
	harness.Eventually(w.t, "the worker says "+text, func() bool {
		all, err := os.ReadFile(w.log)
		harness.Must(w.t, err)
		return strings.Contains(string(all), text)
	})
}

func (w *leaver) terminate() {
	w.t.Helper()
	harness.Must(w.t, w.cmd.Process.Signal(syscall.SIGTERM))
}

// ended checks that the worker ends with exit code 0.
func (w *leaver) ended() {
	w.t.Helper()
	if err := w.cmd.Wait(); err != nil {
		w.t.Errorf("the worker ended with %v", err)
	}
}

// TestLeave removes workers that have half of a job. One finishes its work and leaves. The other one gets SIGTERM twice and ends
// immediately, which the job survives, too.
func TestLeave(t *testing.T) {
	t.Parallel()
	unruly := plugin(t, "unruly")
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "512MiB", Slots: 2})
	dir := t.TempDir()
	for _, test := range []struct {
		name   string
		killed bool
		reason string // why the leader declares the worker lost
	}{
		{"drained", false, "a worker has left"},
		{"killed", true, "its process has ended"},
	} {
		w := addLeaver(t, c, test.name)
		id := c.Detach(t, "--single-attempts", "--partitions", "3", unruly, "--wait", dir+"/free-"+test.name, "--output", dir+"/"+test.name)
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
		if test.killed {
			w.terminate()
		} else {
			c.Run(t, 0, "node", "drain", test.name)
		}
		w.says("leaving the cluster")
		if test.killed {
			w.terminate()
			w.ended()
		}
		harness.Must(t, os.WriteFile(dir+"/free-"+test.name, nil, 0o600))
		c.Run(t, 0, "job", "wait", "--quiet", id)
		wantDigits(t, dir+"/"+test.name)
		if again := repeated(c.Job(t, id)); (again > 0) != test.killed {
			t.Errorf("%s: %d attempts were made again", test.name, again)
		}
		if !test.killed {
			w.ended()
		}
		harness.Eventually(t, "the leader knows: "+test.reason, func() bool { return strings.Contains(c.Logs(), test.reason) })
	}
}

// TestHandover takes a worker away in the middle of a read from it. Neither its tasks nor the reader may run again.
func TestHandover(t *testing.T) {
	t.Parallel()
	relay, dir := plugin(t, "relay"), t.TempDir()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "512MiB", Slots: 4, Environment: harness.Patient}) // the reader goes to the larger worker
	w := addLeaver(t, c, "spot", "--ephemeral", "--leave-within", "1h")
	id := c.Detach(t, "--single-attempts", "--priority", "-2", relay, dir+"/out", dir+"/reading")
	demands := func(text string) {
		t.Helper()
		harness.Eventually(t, "the demand has "+text, func() bool { return strings.Contains(ask(t, c, "demand"), text) })
	}
	harness.Await(t, func() error { _, err := os.Stat(dir + "/reading"); return err })
	demands(`"holders":["spot",`)
	w.terminate()
	demands(`"holders":["` + c.Workers[0].ID + `"]`)
	w.says("the leader has released this worker")
	w.ended()
	harness.Eventually(t, "the leader knows", func() bool { return len(c.Status(t).Workers) == 1 })
	harness.Must(t, os.Remove(dir+"/reading")) // a second reader would wait for ever
	c.Run(t, 0, "job", "wait", "--quiet", id)
	all := string(bytes.Join(slices.Collect(maps.Values(harness.Parts(t, dir+"/out"))), nil))
	if j := c.Job(t, id); repeated(j) > 0 || j.Priority != -2 || !strings.Contains(all, "0,4194304\n") || !strings.Contains(all, "1,4194304\n") {
		t.Errorf("%d tasks ran again: %v; the output is %s", repeated(j), j.Events, all)
	}
	if logs := c.Run(t, 0, "job", "logs", id).Stdout; strings.Count(logs, "mapped") != 64 {
		t.Errorf("lines of the log are missing:\n%s", logs)
	}
	harness.Eventually(t, "no worker is wanted", func() bool { return c.Masters[0].Metric(t, "fletch_master_workers_wanted") == 0 })
}

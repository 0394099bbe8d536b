//go:build integration

package cluster

import (
	"os"
	"os/exec"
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
func addLeaver(t *testing.T, c *harness.Cluster, id string) *leaver {
	t.Helper()
	dir := t.TempDir()
	w := &leaver{t: t, log: dir + "/log"}
	log, err := os.Create(w.log)
	harness.Must(t, err)
	defer log.Close()
	w.cmd = c.Command(t.Context(), "worker", "--id", id, "--dir", dir+"/worker", "--slots", "2", "--memory", "512MiB")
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

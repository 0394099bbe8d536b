//go:build integration

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/sys/durable"
	"fletch/internal/cluster/plugins"
	"fletch/test/harness"
	"fletch/test/loopback"
)

// TestDaemonRefused starts daemons with wrong settings. They must end and give the reason.
func TestDaemonRefused(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	// another returns a directory with a copy of the file that says whose data it is.
	another := func(kind, name, file string) string {
		made := filepath.Join(dir, kind+name)
		text, err := os.ReadFile(filepath.Join(c.Dir, name, file))
		harness.Must(t, err)
		harness.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(made, file)), 0o700))
		harness.Must(t, os.WriteFile(filepath.Join(made, file), text, 0o600))
		return made
	}
	// newer changes that file so that the data has a newer format.
	newer := func(name, file string) string {
		made := another("newer", name, file)
		var identity map[string]any
		harness.Must(t, durable.Read(filepath.Join(made, file), &identity))
		identity["format"] = 99
		harness.Must(t, durable.Write(filepath.Join(made, file), identity))
		return made
	}
	newCluster := another("newer", "", "cluster.json")
	harness.Must(t, os.WriteFile(filepath.Join(newCluster, "cluster.json"), []byte(`{"format":99}`), 0o600))
	master, worker := c.Masters[0].Address, c.Workers[0].Address
	free := loopback.Address()
	begin := "master --id m1 --listen " + free + " --peers m1=" + free + " --dir "
	for _, test := range []struct{ want, args string }{
		{master + ` is in use`, "master --id m1 --listen " + master + " --dir " + dir + "/m --peers m1=" + master},
		{worker + ` is in use`, "worker --listen " + worker + " --dir " + dir + "/w"},
		{`another process uses it`, begin + c.Dir + "/m1 --cluster " + c.ID},
		{`another worker uses`, "worker --dir " + c.Dir + "/w1"},
		{`belongs to cluster \w+, not to other`, begin + another("another", "m1", "raft/replica.json") + " --cluster other"},
		{`belongs to cluster \w+, not to other`, "worker --cluster other --dir " + another("another", "w1", "worker.json")},
		{`newer version of fletch`, begin + newer("m1", "raft/replica.json") + " --cluster " + c.ID},
		{`newer version`, "worker --dir " + newer("w1", "worker.json")},
		{`has format 99`, "cluster up --dir " + newCluster},
		{`join the cluster: .* cluster "?other`, "master --id x --cluster other --listen " + loopback.Address() + " --dir " + dir + "/x --peers m1=" + master + " --join " + master},
		{`--insecure`, "master --id x --listen 0.0.0.0:1 --peers x=0.0.0.0:1 --dir " + dir + "/open"},
		{`--insecure`, "worker --listen 0.0.0.0:0 --dir " + dir + "/open"},
	} {
		c.Complains(t, 1, test.want, strings.Fields(test.args)...)
	}
	for _, p := range append(c.Masters, c.Workers...) {
		healthy(t, p)
	}
}

// TestWorkerOfAnotherCluster connects a worker to the masters of another cluster.
func TestWorkerOfAnotherCluster(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	c.Complains(t, 1, `belongs to cluster "?other`, "worker", "--cluster", "other", "--dir", t.TempDir(), "--master", c.Addresses())
}

// TestProgramIsHashedOnce checks that fletch cluster up gives each process the right SHA-256 of its program.
func TestProgramIsHashedOnce(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	want, err := plugins.SumVariable(fmt.Sprintf("/proc/%d/exe", c.Masters[0].PID), func(path string) (string, error) {
		sum, _, err := plugins.Sum(path)
		return sum, err
	})
	harness.Must(t, err)
	for _, p := range c.Processes() {
		environment, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.PID))
		harness.Must(t, err)
		if !strings.Contains(string(environment), want) {
			t.Errorf("%s lacks %s", p.ID, want)
		}
	}
}

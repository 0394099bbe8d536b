//go:build integration

package masters

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"testing"

	"fletch/test/harness"
)

// The master's state has the cluster's name and the addresses of its processes, so they are fixed.
const (
	clusterName   = "stored0000000001"
	lockAddress   = "127.0.0.1:11710"
	masterAddress = "127.0.0.1:11711"
	workerAddress = "127.0.0.1:11712"
)

// lockAddresses waits for other runs of these tests on this machine.
func lockAddresses(t *testing.T) {
	var lock net.Listener
	harness.Await(t, func() (err error) {
		lock, err = net.Listen("tcp", lockAddress)
		return err
	})
	t.Cleanup(func() { harness.Must(t, lock.Close()) })
}

// home gives processes the fixture's own secret, on which its tokens depend.
func home(t *testing.T) string { return "HOME=" + here(t, "home") }

// layout has the name of a cluster, and the addresses of its master and its worker.
type layout struct{ name, master, worker string }

func start(t *testing.T) *harness.Cluster {
	return layout{clusterName, masterAddress, workerAddress}.start(t)
}

// start starts a master and a worker in the working directory.
func (l layout) start(t *testing.T) *harness.Cluster {
	const file = `{"format": 1, "cluster": %q,
		"masters": [{"id": "m1", "address": %q}], "workers": [{"id": "w1", "address": %q}]}`
	processes := fmt.Appendf(nil, file, l.name, l.master, l.worker)
	harness.Must(t, os.MkdirAll("cluster", 0o700))
	harness.Must(t, os.WriteFile("cluster/cluster.json", processes, 0o600))
	size := harness.Size{Masters: 1, Workers: 1, Memory: "1GiB", Slots: 8, Environment: []string{home(t)}}
	c, err := fletch.Up(here(t, "cluster"), size)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Logs())
		}
		stop(t, c)
	})
	harness.Must(t, err)
	return c
}

// stop keeps the cluster's directory.
func stop(t *testing.T, c *harness.Cluster) { c.Run(t, 0, "cluster", "down", "--dir", c.Dir) }

// startMaster starts only the master.
func startMaster(t *testing.T) (c *harness.Cluster, stop func()) {
	c = fletch.Of(here(t, "cluster"), []harness.Process{{ID: "m1", Address: masterAddress}}, nil, home(t))
	ctx, cancel := context.WithCancel(t.Context())
	master := c.Command(ctx, "master", "--id", "m1", "--cluster", clusterName, "--listen", masterAddress,
		"--dir", here(t, "cluster/m1"), "--secret", here(t, secretFile))
	var log strings.Builder
	master.Stderr = &log
	master.Cancel = func() error { return master.Process.Signal(os.Interrupt) }
	stop = sync.OnceFunc(func() {
		cancel()
		if err := master.Wait(); t.Failed() || master.ProcessState.ExitCode() != 0 {
			t.Errorf("the master has ended with %v:\n%s", err, &log)
		}
	})
	t.Cleanup(stop)
	harness.Must(t, master.Start())
	c.Run(t, 0, "job", "list") // waits for the election
	return c, stop
}

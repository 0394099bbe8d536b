//go:build machines

package machines

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/client"
	"fletch/test/harness"
	"fletch/test/servers"
)

// cluster has a machine for each master and each worker.
type cluster struct {
	*harness.Cluster
	masters, workers []*daemon
}

// daemon is a master or a worker on its machine. The machine's disk has its data.
type daemon struct {
	*machine
	process *harness.Process // in the cluster
	args    []string
	trust   []string   // the arguments that say who may connect
	ended   chan error // gets the result of the process; capacity 1
}

const port = ":7400"

// newCluster starts a cluster. The disk size is for workers. A master needs 16 MiB for its log at once. With a store, the machines have no
// directory in common. Trust are the arguments that say who may connect.
func newCluster(t *testing.T, masters, workers int, diskBytes int64, store servers.S3Server, trust ...string) *cluster {
	t.Helper()
	c := &cluster{}
	dir := t.TempDir()
	harness.Must(t, os.Mkdir(filepath.Join(dir, "logs"), 0o700))
	add := func(kind string, n int) (processes []harness.Process, daemons []*daemon) {
		processes = make([]harness.Process, n)
		for i := range processes {
			m := newMachine(t, fmt.Sprint(kind, i+1), diskBytes)
			m.alone = store.Endpoint != ""
			processes[i] = harness.Process{ID: m.name, Address: m.address + port}
			daemons = append(daemons, &daemon{machine: m, process: &processes[i], trust: trust})
		}
		return processes, daemons
	}
	m, daemonsOfMasters := add("m", masters)
	w, daemonsOfWorkers := add("w", workers)
	c.masters, c.workers = daemonsOfMasters, daemonsOfWorkers
	c.Cluster = fletch.Of(dir, m, w, store.Environment...)

	var peers []string
	for _, p := range m {
		peers = append(peers, p.ID+"="+p.Address)
	}
	for _, d := range c.masters {
		d.args = []string{"master", "--peers", strings.Join(peers, ","), "--lost-after", "2s"}
	}
	for _, d := range c.workers {
		d.args = []string{"worker", "--master", c.Addresses(), "--memory", "64MiB", "--slots", "4"}
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Logs())
		}
		c.end(t)
	})
	c.up(t)
	return c
}

func (c *cluster) daemons() []*daemon {
	return append(c.masters[:len(c.masters):len(c.masters)], c.workers...)
}

// up starts the processes that do not run, and waits until all workers are connected.
func (c *cluster) up(t *testing.T) {
	t.Helper()
	for _, d := range c.daemons() {
		if d.ended == nil || len(d.ended) > 0 {
			harness.Must(t, c.start(d))
		}
	}
	harness.Await(t, func() error {
		s, err := c.ask()
		there := 0
		for _, w := range s.Workers {
			if w.State == "ready" || w.State == "aside" {
				there++
			}
		}
		if err == nil && there != len(c.workers) {
			err = fmt.Errorf("of the workers only %d are there: %+v", there, s.Workers)
		}
		return err
	})
}

func (c *cluster) start(d *daemon) error {
	log, err := os.OpenFile(filepath.Join(c.Dir, "logs", d.name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	args := slices.Concat(d.args, d.trust, []string{"--id", d.name, "--listen", d.process.Address, "--dir", filepath.Join(d.disk.dir, "data")})
	if i := slices.Index(args, "--secret"); i >= 0 && d.args[0] == "worker" && d.name != "w1" { // both kinds of workers, side by side
		args[i+1] += ".worker"
	}
	process := c.Command(context.Background(), args...)
	if d.args[0] == "master" { // they need no credentials of stores
		process.Env = slices.DeleteFunc(process.Env, func(v string) bool {
			return strings.HasPrefix(v, "AWS_") && !strings.HasPrefix(v, "AWS_EC2_METADATA_DISABLED=")
		})
	}
	process.Stdout, process.Stderr = log, log
	if err := d.start(process); err != nil {
		return err
	}
	d.process.PID, d.ended = process.Process.Pid, make(chan error, 1)
	go func() { d.ended <- process.Wait() }()
	return nil
}

// end ends all processes.
func (c *cluster) end(t *testing.T) {
	t.Helper()
	executors := fletch.Executors(c.Workers...)
	for _, d := range c.daemons() {
		if d.ended == nil {
			continue
		}
		if err := syscall.Kill(d.process.PID, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			t.Error(err)
		}
		if err := <-d.ended; err != nil {
			if _, killed := errors.AsType[*exec.ExitError](err); !killed {
				t.Error(err)
			}
		}
	}
	fletch.Gone(t, executors...)
}

// daemonOf returns the daemon that is a process.
func (c *cluster) daemonOf(t *testing.T, p *harness.Process) *daemon {
	t.Helper()
	i := slices.IndexFunc(c.daemons(), func(d *daemon) bool { return d.name == p.ID })
	if i < 0 {
		t.Fatalf("%s has no machine", p.ID)
	}
	return c.daemons()[i]
}

// ask returns the cluster's status, or the reason why there is none.
func (c *cluster) ask() (s client.Status, err error) {
	r, err := c.Execute("cluster", "status", "--json", "--timeout", "2s")
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("cluster status: exit code %d\n%s", r.Code, r.Stderr)
	}
	if err == nil {
		err = json.Unmarshal([]byte(r.Stdout), &s)
	}
	return s, err
}

// leads returns the name of the master that leads.
func (c *cluster) leads() (string, error) {
	s, err := c.ask()
	for _, m := range s.Masters {
		if m.Leader {
			return m.ID, nil
		}
	}
	return "", errors.Join(errors.New("no master leads"), err)
}

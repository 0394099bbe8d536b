package harness

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/client"
	"fletch/internal/base/diag/failpoint"
	"fletch/test/loopback"
)

// Size says how large a cluster fletch cluster up should start. Environment has more variables for the cluster's processes.
type Size struct {
	Masters, Workers int
	Memory           string // of all workers; zero means the default of fletch
	Slots            int    // of each worker; zero means the default of fletch
	Failpoints       bool   // whether Arm works
	Environment      []string
}

func (s *Size) flags() []string {
	flags := []string{"--masters", strconv.Itoa(s.Masters), "--workers", strconv.Itoa(s.Workers)}
	if s.Memory != "" {
		flags = append(flags, "--memory", s.Memory)
	}
	if s.Slots > 0 {
		flags = append(flags, "--slots", strconv.Itoa(s.Slots))
	}
	return flags
}

// Process is a master or a worker.
type Process struct {
	ID, Address string
	PID         int
}

// Cluster is a cluster that fletch cluster up has started.
type Cluster struct {
	Dir              string
	ID               string `json:"cluster"`
	Masters, Workers []Process

	program     *Program
	size        Size
	environment []string
}

// Up starts a cluster in a directory. Down ends it.
func (p *Program) Up(dir string, size Size) (*Cluster, error) {
	c := &Cluster{Dir: dir, program: p, size: size, environment: size.Environment}
	if size.Masters == 1 {
		// Nobody can replace a single master, so a patient election would only delay each start.
		c.environment = append([]string{"FLETCH_ELECTION_TIMEOUT=250ms"}, c.environment...)
	}
	if size.Failpoints {
		// A confined executor is the first process of its namespace, which can neither kill nor stop itself.
		c.environment = append([]string{failpoint.Variable + "=" + c.failpoints(), "FLETCH_UNCONFINED=true"}, c.environment...)
		if err := os.MkdirAll(c.failpoints(), 0o700); err != nil {
			return nil, err
		}
	}
	return c, c.Up()
}

// assignAddresses writes the state of a new cluster, unless the directory has one. fletch cluster up would choose ports of 127.0.0.1,
// and another test's cluster could choose the same while a process is down.
func assignAddresses(dir string, size Size) error {
	path := filepath.Join(dir, "cluster.json")
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	processes := func(prefix string, n int) (list []Process) {
		for i := range n {
			list = append(list, Process{ID: prefix + strconv.Itoa(i+1), Address: loopback.Address()})
		}
		return list
	}
	text, err := json.Marshal(struct {
		Format           int
		Cluster          string
		Masters, Workers []Process
	}{1, strings.ToLower(rand.Text()[:16]), processes("m", size.Masters), processes("w", size.Workers)})
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

// Shared returns the cluster for tests that break only their own jobs. The first call starts it. If the test fails, it shows what the cluster was doing.
func (p *Program) Shared(t *testing.T, size Size) *Cluster {
	t.Helper()
	p.shared.Lock()
	defer p.shared.Unlock()
	if p.shared.cluster == nil {
		p.shared.cluster, p.shared.err = p.Up(filepath.Join(p.dir, "shared"), size)
	}
	Must(t, p.shared.err)
	c := p.shared.cluster
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Execute("node", "list"))
			t.Log(c.Execute("job", "list", "--limit", "50"))
			t.Log(c.Logs())
		}
	})
	return c
}

func (p *Program) endShared() error {
	if p.shared.cluster == nil || p.shared.err != nil {
		return p.shared.err
	}
	return p.shared.cluster.Down()
}

// Cluster starts a cluster for one test. If the test fails, it shows what the processes have printed.
func (p *Program) Cluster(t *testing.T, size Size) *Cluster {
	t.Helper()
	return p.Continue(t, filepath.Join(t.TempDir(), "cluster"), size)
}

// Continue starts a cluster for one test in a directory that another one may have left.
func (p *Program) Continue(t *testing.T, dir string, size Size) *Cluster {
	t.Helper()
	c, err := p.Up(dir, size)
	Must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Logs())
		}
		Must(t, c.Down())
	})
	return c
}

// Of returns a cluster whose masters and workers the test starts with Command. Their logs are dir/logs/ID.log.
func (p *Program) Of(dir string, masters, workers []Process, environment ...string) *Cluster {
	return &Cluster{Dir: dir, Masters: masters, Workers: workers, program: p, environment: environment}
}

// By returns the cluster with another program for its commands, and for the processes that Up starts.
func (c *Cluster) By(p *Program) *Cluster {
	other := *c
	other.program = p
	return &other
}

// Up starts the processes that do not run, and returns when the whole cluster is ready. Its workers have the worker credential, whereas those
// that a test starts with Command have the secret.
func (c *Cluster) Up() error {
	if err := assignAddresses(c.Dir, c.size); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	configured := *c
	ownSecret := slices.ContainsFunc(c.size.Environment, func(v string) bool { return strings.HasPrefix(v, "HOME=") })
	if !ownSecret {
		configured.environment = append([]string{"FLETCH_CONFIG=" + c.program.secretPath() + ".toml"}, c.environment...)
	}
	r, err := c.program.execute(ctx, &configured, append([]string{"cluster", "up", "--json", "--dir", c.Dir}, c.size.flags()...)...)
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("cluster up: exit code %d\n%s", r.Code, r.Stderr)
	}
	if err != nil {
		return err
	}
	c.Masters, c.Workers = nil, nil
	return json.Unmarshal([]byte(r.Stdout), c)
}

// Down ends the cluster and deletes its data. If something is left, it returns an error.
func (c *Cluster) Down() error {
	r, err := c.Execute("cluster", "down", "--delete", "--json", "--dir", c.Dir)
	if err == nil && (r.Code != 0 || !strings.Contains(r.Stdout, `"killed": []`)) {
		err = fmt.Errorf("cluster down: exit code %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	}
	errs := []error{err, os.RemoveAll(c.failpoints())}
	if _, err := os.Stat(c.Dir); !errors.Is(err, os.ErrNotExist) {
		errs = append(errs, fmt.Errorf("%s is left", c.Dir), err)
	}
	for _, p := range c.Processes() {
		if conn, err := net.Dial("tcp", p.Address); err == nil { //nolint:noctx // it is refused at once
			errs = append(errs, fmt.Errorf("somebody listens on %s of %s", p.Address, p.ID), conn.Close())
		}
	}
	for _, r := range processes() {
		if strings.Contains(r.program+" "+r.command, c.Dir+"/") || slices.ContainsFunc(c.Workers, func(w Process) bool { return w.PID == r.parent }) {
			errs = append(errs, fmt.Errorf("process %d is left: %s", r.pid, r.command))
		}
	}
	return errors.Join(errs...)
}

// failpoints is the directory of orders for the processes' failpoints.
func (c *Cluster) failpoints() string { return c.Dir + ".failpoints" }

// Arm gives an order for a failpoint. The returned function waits until a process has carried it out, and returns the process's ID. A
// process that the order kills has ended by then.
func (c *Cluster) Arm(t *testing.T, p failpoint.Point, o failpoint.Order) (fired func() (pid int)) {
	t.Helper()
	before, err := failpoint.Fired(c.failpoints())
	Must(t, err)
	Must(t, failpoint.Arm(c.failpoints(), p, o))
	return func() (pid int) {
		t.Helper()
		Await(t, func() error {
			now, err := failpoint.Fired(c.failpoints())
			if err != nil {
				return err
			}
			for _, f := range now[len(before):] {
				if f.Point == p {
					pid = f.PID
					return nil
				}
			}
			return fmt.Errorf("there was no %s at %s", o.Action, p)
		})
		if o.Action == failpoint.Kill {
			c.program.Gone(t, pid)
		}
		return pid
	}
}

// Disarm removes all orders, also those that were carried out. A process locks the file of an order whenever it passes the point, so if a
// test stops it with a signal just then, all other processes wait there.
func (c *Cluster) Disarm() error {
	orders, err := filepath.Glob(filepath.Join(c.failpoints(), "*.*"))
	for _, path := range orders {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}

// Processes returns the masters and the workers.
func (c *Cluster) Processes() []Process { return slices.Concat(c.Masters, c.Workers) }

// Addresses returns the masters' addresses in the form of FLETCH_MASTER.
func (c *Cluster) Addresses() string {
	var list []string
	for _, m := range c.Masters {
		list = append(list, m.Address)
	}
	return strings.Join(list, ",")
}

// logged is how much of each process's log Logs returns.
const logged = 32 << 10

// Logs returns the latest output of the cluster's processes.
func (c *Cluster) Logs() string {
	var all strings.Builder
	for _, p := range c.Processes() {
		text, err := os.ReadFile(filepath.Join(c.Dir, "logs", p.ID+".log"))
		fmt.Fprintf(&all, "%s: (%v)\n%s\n", p.ID, err, text[max(0, len(text)-logged):])
	}
	return all.String()
}

// Leader waits until a master leads, and returns it.
func (c *Cluster) Leader(t *testing.T) *Process {
	t.Helper()
	var leaders []client.Master
	Eventually(t, "a master leads", func() bool { // a stall may cause an election at any time
		leaders = slices.DeleteFunc(c.Status(t).Masters, func(m client.Master) bool { return !m.Leader })
		return len(leaders) > 0
	})
	return &Process{leaders[0].ID, leaders[0].Address, leaders[0].PID}
}

// Busy returns a worker that runs an attempt.
func (c *Cluster) Busy(t *testing.T) *Process {
	t.Helper()
	var busy []client.Worker
	Eventually(t, "a worker runs an attempt", func() bool { // a new leader knows of none until the workers reconnect
		busy = slices.DeleteFunc(c.Status(t).Workers, func(w client.Worker) bool { return w.Running == 0 })
		return len(busy) > 0
	})
	return &Process{busy[0].ID, busy[0].Address, busy[0].PID}
}

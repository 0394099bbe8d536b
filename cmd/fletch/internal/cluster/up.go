// Package cluster runs a cluster as processes of this machine. Up starts masters and workers in the background and
// waits until they are ready. Down stops exactly these processes. A directory holds the list of the processes and all
// of their data, so that a later Up continues where the last one stopped. This package is not an API.
package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/client"
	"fletch/internal/base/sys/flock"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/text/terminal"
)

// Config says what to start.
type Config struct {
	Dir         string
	Masters     int   // zero: as many as before, or 3
	Workers     int   // zero: as many as before, or 4
	MemoryBytes int64 // of all workers together; zero: as at the last Up, or half of the machine's
	Cores       int   // of all workers together
	Slots       int   // of each worker; zero: as at the last Up, or the worker's default
	Parallelism int   // of each worker; zero: as at the last Up, or its share of Cores
	Program     string
	Env         []string      // further variables for the processes, as NAME=value
	Wait        time.Duration // how long the cluster may take to become ready
}

// The defaults for a new cluster.
const (
	defaultMasters = 3
	defaultWorkers = 4
)

// Result is the running cluster.
type Result struct {
	Cluster string     `json:"cluster"`
	Dir     string     `json:"dir"`
	Masters []*Process `json:"masters"`
	Workers []*Process `json:"workers"`
	Started int        `json:"started"` // the number of processes that were not running before
	// Unconfined are the Workers that have no sandbox.
	Unconfined []client.Worker `json:"-"`
}

// Addresses returns the addresses of the masters.
func (r *Result) Addresses() []string { return (&state{Masters: r.Masters}).addresses() }

// stopGrace is how long a process may take to end after SIGINT.
const stopGrace = 12 * time.Second

// Up starts all processes that are not running and waits until the whole cluster is ready. If that fails, it stops
// those it started.
func Up(ctx context.Context, config Config) (*Result, error) {
	lock, err := lockDir(ctx, config.Dir)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	s, err := load(config.Dir)
	if err == nil {
		s, err = plan(s, config)
	}
	if err == nil {
		err = s.save(config.Dir)
	}
	if err != nil {
		return nil, err
	}
	return s.up(ctx, config)
}

// lockDir makes and locks a cluster's directory. It retries if a Down deletes the directory in between.
func lockDir(ctx context.Context, dir string) (*os.File, error) {
	for {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("make a directory for the cluster: %w: choose another with --dir or XDG_STATE_HOME", err)
		}
		lock, err := flock.WaitPath(ctx, filepath.Join(dir, "lock"))
		if !errors.Is(err, os.ErrNotExist) {
			return lock, err
		}
	}
}

// plan returns the state with all processes that should run, each with an address.
func plan(s *state, config Config) (*state, error) {
	if s == nil {
		id := make([]byte, 8)
		rand.Read(id) // never fails: crypto/rand ends the process instead
		s = &state{Format: stateFormat, Cluster: hex.EncodeToString(id)}
		config.Masters, config.Workers = cmp.Or(config.Masters, defaultMasters), cmp.Or(config.Workers, defaultWorkers)
	}
	masters, workers := cmp.Or(config.Masters, len(s.Masters)), cmp.Or(config.Workers, len(s.Workers))
	if len(s.Masters) > 0 && masters != len(s.Masters) {
		return nil, terminal.Usagef("the cluster in %s has %d masters, and this can't be changed: omit --masters, "+
			"or create a new cluster after fletch cluster down --delete", config.Dir, len(s.Masters))
	}
	s.MemoryBytes, s.Slots = cmp.Or(config.MemoryBytes, s.MemoryBytes), cmp.Or(config.Slots, s.Slots)
	s.Parallelism = cmp.Or(config.Parallelism, s.Parallelism)
	if least := machine.LeastMemory * int64(workers); s.MemoryBytes > 0 && s.MemoryBytes < least {
		return nil, terminal.Usagef("%d MiB of memory are not enough for %d workers: give them at least %d MiB, which is %d MiB each, or start fewer --workers",
			s.MemoryBytes>>20, workers, least>>20, machine.LeastMemory>>20)
	}
	if err := s.extend(&s.Masters, "m", masters); err != nil {
		return nil, err
	}
	return s, s.extend(&s.Workers, "w", workers)
}

// The range of ports to choose from. The kernel does not use it for outgoing connections, so the ports are still free
// when the cluster starts again.
const firstPort, endPort = 12_000, 32_000

// extend adds processes to s.Masters or s.Workers until it has n.
func (s *state) extend(list *[]*Process, prefix string, n int) error {
	for len(*list) < n {
		address, err := s.freeAddress()
		if err != nil {
			return err
		}
		*list = append(*list, &Process{ID: prefix + strconv.Itoa(len(*list)+1), Address: address})
	}
	return nil
}

func (s *state) freeAddress() (string, error) {
	var err error
	for range 1000 {
		address := net.JoinHostPort("127.0.0.1", strconv.Itoa(firstPort+mathrand.IntN(endPort-firstPort)))
		if slices.ContainsFunc(s.all(), func(p *Process) bool { return p.Address == address }) {
			continue
		}
		var l net.Listener
		if l, err = net.Listen("tcp", address); err != nil { //nolint:noctx // it returns immediately
			continue
		}
		return address, l.Close()
	}
	return "", fmt.Errorf("find a free port: %w", err)
}

// up starts the planned processes that are not running.
func (s *state) up(ctx context.Context, config Config) (*Result, error) {
	workers := s.Workers
	if config.Workers > 0 {
		workers = workers[:min(config.Workers, len(workers))]
	}
	var started []*daemon
	run := func(p *Process, args []string) error {
		if p.running() {
			return nil
		}
		if err := p.awaitEnd(); err != nil {
			return err
		}
		d, err := startDaemon(config, p, args...)
		if d != nil {
			started = append(started, d)
		}
		return errors.Join(err, s.save(config.Dir)) // save after each start, so that down finds the process even if this command is killed
	}
	start := func() (err error) {
		for _, m := range s.Masters {
			err = errors.Join(err, run(m, s.masterArgs(config, m)))
		}
		for _, w := range workers {
			err = errors.Join(err, run(w, s.workerArgs(config, w, len(workers))))
		}
		return err
	}
	result := &Result{Cluster: s.Cluster, Dir: config.Dir, Masters: s.Masters}
	err := start()
	for err == nil {
		surplus := slices.DeleteFunc(slices.Clone(s.Workers[len(workers):]), func(p *Process) bool { return !p.running() })
		result.Workers = slices.Concat(workers, surplus)
		result.Started = len(started)
		if err = ready(ctx, config.Wait, result, started); !errors.Is(err, errEnded) {
			break
		}
		err = start()
	}
	if err == nil {
		return result, nil
	}
	var processes []*Process
	for _, d := range started {
		processes = append(processes, d.Process)
	}
	_, _, stopErr := stop(processes, stopGrace)
	return nil, errors.Join(err, stopErr, s.save(config.Dir))
}

func (s *state) masterArgs(config Config, m *Process) []string {
	var peers []string
	for _, p := range s.Masters {
		peers = append(peers, p.ID+"="+p.Address)
	}
	return []string{
		"master", "--id", m.ID, "--listen", m.Address, "--advertise", m.Address, "--dir", filepath.Join(config.Dir, m.ID),
		"--cluster", s.Cluster, "--peers", strings.Join(peers, ","), "--hide", s.hidden(config),
	}
}

// hidden lists the paths that jobs must not see. It is not the whole directory, which may also hold their inputs and outputs.
func (s *state) hidden(config Config) string {
	hide := []string{filepath.Join(config.Dir, "logs")}
	for _, p := range s.all() {
		hide = append(hide, filepath.Join(config.Dir, p.ID))
	}
	return strings.Join(hide, ",")
}

// share returns the memory of each worker.
func (s *state) share(workers int) int64 {
	memory := cmp.Or(s.MemoryBytes, machine.Memory()/2)
	return max(machine.LeastMemory, memory/int64(workers))
}

func (s *state) workerArgs(config Config, w *Process, workers int) []string {
	args := []string{
		"worker", "--id", w.ID, "--listen", w.Address, "--advertise", w.Address, "--dir", filepath.Join(config.Dir, w.ID),
		"--cluster", s.Cluster, "--master", strings.Join(s.addresses(), ","),
		"--hide", s.hidden(config), "--memory", strconv.FormatInt(s.share(workers), 10),
		"--parallelism", strconv.Itoa(cmp.Or(s.Parallelism, config.Cores/workers, 1)),
	}
	// Landlock would keep jobs from creating outputs beside the cluster's directory or above it, such as in the user's home.
	if os.Getenv("FLETCH_SANDBOX") == "" {
		args = append(args, "--sandbox", "namespaces")
	}
	slots := s.Slots
	if slots == 0 && s.Parallelism == 0 && workers > config.Cores {
		slots = 1 // a worker's default is for a whole core, and the tables of more attempts would compete for the caches
	}
	if slots > 0 {
		args = append(args, "--slots", strconv.Itoa(slots))
	}
	return args
}

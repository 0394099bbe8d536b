package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/master"
	"fletch/test/loopback"
)

// masterVariable makes this binary a master. It holds the Config as JSON.
const masterVariable = "FLETCH_TEST_MASTER"

// beMaster runs one master until SIGTERM. It logs to standard error.
func beMaster(text string) int {
	var config master.Config
	err := json.Unmarshal([]byte(text), &config)
	if err == nil {
		config.Log = slog.New(slog.NewTextHandler(os.Stderr, nil))
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		defer stop()
		var m *master.Master
		if m, err = master.New(config); err == nil {
			err = m.Run(ctx)
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		return 1
	}
	return 0
}

// process is a master. Its directory and address outlive the process.
type process struct {
	t       *testing.T
	config  master.Config
	address string
	peer    api.ClusterClient // of the process that currently has the address

	signal func(os.Signal)
	ended  chan error // gets the end of the running process; nil if there is none
}

// startMasters starts a cluster, which ends with the test.
func startMasters(t *testing.T, n int) (masters []*process) {
	t.Helper()
	dir := t.TempDir()
	var peers []master.Peer
	for i := range n {
		peers = append(peers, master.Peer{ID: fmt.Sprint("m", i+1), Address: loopback.Address()})
	}
	for _, p := range peers {
		connection, err := grpc.NewClient("passthrough:///"+p.Address, api.DialOptions(nil)...)
		must(t, err)
		t.Cleanup(func() { connection.Close() })
		masters = append(masters, &process{t: t, address: p.Address, peer: api.NewClusterClient(connection), config: master.Config{
			ID: p.ID, Dir: filepath.Join(dir, p.ID), Listen: p.Address, Peers: peers, Cluster: "history", LostAfter: 5 * time.Second,
		}})
	}
	t.Cleanup(func() {
		for _, m := range masters {
			if t.Failed() {
				text, _ := os.ReadFile(m.log())
				t.Logf("%s:\n%s", m.config.ID, text)
			}
		}
	})
	for _, m := range masters {
		t.Cleanup(func() { // it fails if the master has ended by itself, and must not keep the logs from being shown
			if m.ended != nil {
				m.kill()
			}
		})
		m.start()
	}
	return masters
}

func (m *process) log() string { return m.config.Dir + ".log" }

// start starts the process. The process dies with the thread that has started it, which waits for its end. So no process is left, however
// the test ends.
func (m *process) start() {
	text, err := json.Marshal(m.config)
	must(m.t, err)
	log, err := os.OpenFile(m.log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(m.t, err)
	c := exec.Command(os.Args[0])
	c.Env = append(os.Environ(), masterVariable+"="+string(text))
	c.Stderr = log
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started := make(chan error)
	m.ended = make(chan error, 1)
	go func(ended chan error) {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := c.Start()
		started <- err
		if err == nil {
			err = c.Wait()
		}
		ended <- errors.Join(err, log.Close())
	}(m.ended)
	must(m.t, <-started)
	m.signal = func(s os.Signal) { must(m.t, c.Process.Signal(s)) }
}

func (m *process) kill() {
	m.signal(syscall.SIGKILL)
	<-m.ended
	m.ended = nil
}

// stop ends the process normally: a leader hands over first.
func (m *process) stop() {
	m.signal(syscall.SIGTERM)
	if err := <-m.ended; err != nil {
		m.t.Errorf("master %s: %v", m.config.ID, err)
	}
	m.ended = nil
}

func (m *process) pause()  { m.signal(syscall.SIGSTOP) }
func (m *process) resume() { m.signal(syscall.SIGCONT) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

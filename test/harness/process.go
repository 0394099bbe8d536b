package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/auth/trust"
)

// running is a process.
type running struct {
	pid, parent      int
	program, command string
}

// processes returns the machine's processes, without zombies.
func processes() (list []running) {
	names, _ := filepath.Glob("/proc/[0-9]*/exe") //nolint:errcheck // the pattern is one
	for _, name := range names {
		exe, err := os.Readlink(name)
		if err != nil {
			continue
		}
		dir := filepath.Dir(name)
		stat, err := os.ReadFile(filepath.Join(dir, "stat"))
		text, cmdErr := os.ReadFile(filepath.Join(dir, "cmdline"))
		if err != nil || cmdErr != nil {
			continue // it has ended meanwhile
		}
		pid, pidErr := strconv.Atoi(filepath.Base(dir))
		parent, parentErr := strconv.Atoi(strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[1])
		if pidErr == nil && parentErr == nil {
			list = append(list, running{pid, parent, strings.TrimSuffix(exe, " (deleted)"), strings.ReplaceAll(string(text), "\x00", " ")})
		}
	}
	return list
}

// running returns the processes of the program and of Another, and their children: an executor may run a program that its job has brought.
func (p *Program) running() []running {
	all := processes()
	ours := map[int]bool{}
	for _, r := range all {
		ours[r.pid] = filepath.Dir(r.program) == filepath.Dir(p.path)
	}
	return slices.DeleteFunc(all, func(r running) bool { return !ours[r.pid] && !ours[r.parent] })
}

// Alive returns the processes that are running.
func (p *Program) Alive(processes []Process) (alive []Process) {
	there := p.running()
	for _, d := range processes {
		if slices.ContainsFunc(there, func(r running) bool { return r.pid == d.PID }) {
			alive = append(alive, d)
		}
	}
	return alive
}

// Executors returns the executors of workers.
func (p *Program) Executors(workers ...Process) (pids []int) {
	for _, r := range p.running() {
		if slices.ContainsFunc(workers, func(w Process) bool { return w.PID == r.parent }) {
			pids = append(pids, r.pid)
		}
	}
	return pids
}

// Kill kills processes, all at once, and waits until they have ended.
func (p *Program) Kill(t *testing.T, pids ...int) {
	t.Helper()
	for _, pid := range pids {
		Must(t, syscall.Kill(pid, syscall.SIGKILL))
	}
	p.Gone(t, pids...)
}

// SignalExecutors sends a signal to the executors of workers, and returns them. That of a finished job may end by itself at any time.
func (p *Program) SignalExecutors(t *testing.T, signal syscall.Signal, workers ...Process) (pids []int) {
	t.Helper()
	pids = p.Executors(workers...)
	for _, pid := range pids {
		if err := syscall.Kill(pid, signal); !errors.Is(err, syscall.ESRCH) {
			Must(t, err)
		}
	}
	return pids
}

// KillExecutors is Kill for the executors of workers.
func (p *Program) KillExecutors(t *testing.T, workers ...Process) {
	t.Helper()
	p.Gone(t, p.SignalExecutors(t, syscall.SIGKILL, workers...)...)
}

// Gone waits until processes have ended.
func (p *Program) Gone(t *testing.T, pids ...int) {
	t.Helper()
	Eventually(t, fmt.Sprintf("the processes %v are gone", pids), func() bool {
		return !slices.ContainsFunc(p.running(), func(r running) bool { return slices.Contains(pids, r.pid) })
	})
}

// Owner is the test program, as the user whose commands it runs.
var Owner *trust.Credentials

// HTTP requests the daemons' pages as the Owner, each over a new connection. The addresses begin with http:, as the connections are encrypted below that.
var HTTP = http.Client{Timeout: Timeout, Transport: &http.Transport{
	DisableKeepAlives: true,
	DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		return Owner.Dialer(Timeout)(ctx, network, address)
	},
}}

// Answer sends a request without a body, and returns the status and the text of its answer. It asks again while the cluster is unavailable,
// because masters on a busy machine may hold an election at any time.
func Answer(t *testing.T, client *http.Client, request *http.Request) (code int, text string) {
	t.Helper()
	Await(t, func() error {
		reply, err := client.Do(request)
		Must(t, err)
		body, err := io.ReadAll(reply.Body)
		Must(t, errors.Join(err, reply.Body.Close()))
		if code, text = reply.StatusCode, string(body); code == http.StatusServiceUnavailable {
			return fmt.Errorf("%s: %s: %s", request.URL, reply.Status, text)
		}
		return nil
	})
	return code, text
}

// Get returns a page of a process, as the Owner sees it.
func (p *Process) Get(t *testing.T, path string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(context.WithoutCancel(t.Context()), http.MethodGet, "http://"+p.Address+path, nil) // cleanups ask too
	Must(t, err)
	code, text := Answer(t, &HTTP, request)
	if code != http.StatusOK {
		t.Fatalf("%s of %s: %d: %s", path, p.ID, code, text)
	}
	return text
}

// Metric reads a metric of a process. The name may include labels, as in name{label="value"}. The metric is then 0 until it has counted
// something.
func (p *Process) Metric(t *testing.T, name string) float64 {
	t.Helper()
	for line := range strings.Lines(p.Get(t, "/metrics")) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			v, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			Must(t, err)
			return v
		}
	}
	if !strings.Contains(name, "{") {
		t.Fatalf("%s has no metric %s", p.ID, name)
	}
	return 0
}

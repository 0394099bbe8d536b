package worker

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"fletch/fault"
	"fletch/internal/base/sys/confine"
	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// This program is also its own executor.
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "executor" {
		run := runFakeExecutor
		if os.Args[2] == "confine" {
			run = func() error { return confine.Enter(os.Args[3]) }
		}
		if err := run(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

// bench is a running worker with a master.
type bench struct {
	t      testing.TB
	master *fakeMaster
	worker *Worker
	log    *lockedBuffer
	stop   func()
	ended  chan struct{} // closed when the worker has ended
	plugin string
	agent  chan *agent // capacity 1; holds the agent of the running worker
}

// never is a limit that no test reaches.
const never = time.Hour

// testWaits returns limits that a busy machine can't exceed. A test shortens the one that it is about, or moves the time: see inLoop.
func testWaits() waits {
	w := defaultWaits
	w.poll = 10 * time.Millisecond
	for _, limit := range []*time.Duration{&w.hello, &w.welcome, &w.load, &w.stop, &w.end, &w.dump, &w.evict, &w.drain, &w.fetch, &w.offer, &w.stall, &w.files, &w.send, &w.release, &w.save, &w.deposed, &w.refused, &w.idle} {
		*limit = never
	}
	return w
}

// newBench starts a worker. Its clean-up checks that the worker leaves no process and no descriptor behind.
func newBench(t testing.TB, change func(*Config)) *bench {
	t.Helper()
	b := &bench{t: t, master: newFakeMaster(t), log: &lockedBuffer{}}
	b.plugin = b.master.plugin(pluginText)
	before := openFiles(t)
	b.run(t.TempDir(), func(c *Config) {
		c.Listen = loopback.Address() // so that the port is still free for the next process
		if change != nil {
			change(c)
		}
	})
	t.Cleanup(func() {
		b.stop()
		b.master.server.Stop()
		if left := children(t); len(left) > 0 {
			t.Errorf("processes are left: %v", left)
		}
		var after []string
		eventually(t, "descriptors are closed", func() bool {
			after = openFiles(t)
			return len(after) <= len(before)
		}, func() string { return fmt.Sprintf("before %q, after %q", before, after) })
		if t.Failed() {
			t.Logf("log of the worker:\n%s", b.log)
		}
	})
	return b
}

// run starts a worker in dir. It listens on the port of its previous process, or on any.
func (b *bench) run(dir string, change func(*Config)) {
	b.t.Helper()
	host, _, _ := strings.Cut(loopback.Address(), ":")
	started := make(chan *agent, 1)
	b.agent = started
	config := Config{
		Listen: host + ":0", started: func(a *agent) { started <- a },
		Dir: dir, Masters: []string{b.master.address}, Slots: 8, Parallelism: 2, MemoryBytes: 1 << 30,
		Log:        slog.New(slog.NewTextHandler(b.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Unconfined: true, // the tests look at executors from outside
		check:      func(string, string, bool) error { return nil },
		waits:      testWaits(),
	}
	if change != nil {
		change(&config)
	}
	w, err := New(config)
	if err != nil {
		b.t.Fatal(err)
	}
	b.worker = w
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	b.ended = ended
	go func() {
		defer close(ended)
		if err := w.Run(ctx); err != nil {
			b.t.Error(err)
		}
	}()
	b.stop = sync.OnceFunc(func() {
		cancel()
		receive(b.t, ended, "the worker's end")
	})
}

// inLoop calls f in the agent's loop, where it may pass a later time to the checks of deadlines.
func (b *bench) inLoop(f func(*agent)) {
	b.t.Helper()
	a := receive(b.t, b.agent, "the agent")
	b.agent <- a
	if _, ok := ask(a, func() bool { f(a); return true }); !ok {
		b.t.Fatal("the agent has ended")
	}
}

// until waits for a condition on the agent's state.
func (b *bench) until(what string, is func(*agent) bool) {
	b.t.Helper()
	eventually(b.t, what, func() (ok bool) {
		b.inLoop(func(a *agent) { ok = is(a) })
		return ok
	}, b.log.String)
}

// get requests a page of the worker.
func (b *bench) get(path string) (status int, body string) {
	b.t.Helper()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testTimeout}
	r, err := client.Get("http://" + b.worker.Address() + path)
	if err != nil {
		b.t.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return r.StatusCode, string(text)
}

// logged waits for a line in a job's log.
func (b *bench) logged(job, text string) (found *logLine) {
	b.t.Helper()
	var last string
	eventually(b.t, "the log has "+text, func() bool {
		var status int
		if status, last = b.get("/v1/jobs/" + job + "/logs"); status != http.StatusOK {
			return false // the job has not started
		}
		lines := bufio.NewScanner(strings.NewReader(last))
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			found = &logLine{}
			if err := json.Unmarshal(lines.Bytes(), found); err != nil {
				b.t.Fatalf("%v: %s", err, lines.Text())
			}
			if strings.Contains(found.Text, text) {
				return true
			}
		}
		return false
	}, func() string { return last })
	return found
}

// want checks the error of an attempt.
func want(t testing.TB, e *api.AttemptEnded, class fault.Class, words ...string) error {
	t.Helper()
	err := e.GetError().Err()
	if err == nil {
		t.Fatalf("%s succeeded", e.Attempt)
	}
	if fault.ClassOf(err) != class {
		t.Errorf("%s: class %v, want %v: %v", e.Attempt, fault.ClassOf(err), class, err)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%s: %q lacks %q", e.Attempt, err, w)
		}
	}
	return err
}

func succeeded(t testing.TB, e *api.AttemptEnded) {
	t.Helper()
	if e.Error != nil || e.Result == nil {
		t.Errorf("%s failed: %v", e.Attempt, e.Error)
	}
}

// alive reports whether a process is running.
func alive(pid int) bool {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && !strings.Contains(string(b), ") Z ")
}

// workFiles returns the contents of the directory for intermediate data.
func workFiles(t testing.TB, b *bench) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(b.worker.dir.work())
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// eventually polls for something that has no event.
func eventually(t testing.TB, what string, is func() bool, state func() string) {
	t.Helper()
	for end := time.Now().Add(testTimeout); !is(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("never: %s; %s", what, state())
		}
	}
}

// children returns the child processes of this one, including those that have ended but were not reaped.
func children(t testing.TB) (pids []string) {
	t.Helper()
	files, err := filepath.Glob("/proc/self/task/*/children")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			continue // a thread that has ended
		}
		pids = append(pids, strings.Fields(string(b))...)
	}
	return pids
}

// openFiles returns the files that this process has open.
func openFiles(t testing.TB) (names []string) {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if name, err := os.Readlink("/proc/self/fd/" + e.Name()); err == nil && !strings.HasPrefix(name, "/proc/") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

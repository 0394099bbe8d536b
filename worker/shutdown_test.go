package worker

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/durable"
	"fletch/internal/cluster/api"
	"fletch/shuffle"
)

// saved waits for a heartbeat that says that the worker's next process can continue with what it holds.
func (s *session) saved() {
	s.t.Helper()
	s.beat("a heartbeat of a worker that has saved its state", (*api.Heartbeat).GetKept)
}

// shutDownBench is a worker that has kept an output from memory, one from disk, and the end of an attempt that was not
// acknowledged. Another attempt was running.
func shutDownBench(t *testing.T, change func(*Config)) *bench {
	t.Helper()
	b := newBench(t, change)
	s := b.master.session()
	s.job("words", b.plugin, "ok", "memory in memory", "file in a file", "ok", "work")
	for i, name := range []string{"words_0", "words_1"} {
		s.start("words", name, int32(i))
		succeeded(t, s.end(name))
	}
	s.start("words", "words_3", 3)
	s.running("words_3")
	s.start("words", "words_2", 2)
	for receive(t, s.ended, "the end of words_2").Attempt != "words_2" { // earlier ends may be repeated
	}
	b.worker.Shutdown(0)
	s.saved()
	s.endJob("words") // too late: the next process will hear of it
	s.release()
	receive(t, b.ended, "the end of a worker that was released")
	return b
}

// output returns the contents of an output.
func (b *bench) output(job, attempt string) string {
	b.t.Helper()
	f, err := b.worker.outputs.registry.Open(job, attempt)
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	text, err := io.ReadAll(f)
	if err != nil {
		b.t.Fatal(err)
	}
	return string(text)
}

// TestShutdown lets a process continue with what the previous one held, at the same address and in the same epoch.
func TestShutdown(t *testing.T) {
	b := shutDownBench(t, nil)
	dir, address, incarnation := b.worker.dir.path, b.worker.Address(), b.worker.incarnation
	b.run(dir, nil)
	s := b.master.session()
	if h := s.hello; h.Incarnation != incarnation || h.Epoch != 1 || h.Address != address || h.Leaving || !slices.Equal(h.Jobs, []string{"words"}) ||
		!slices.Equal(h.Running, []string{"words_2"}) {
		t.Errorf("it says %v, and was %s at %s", h, incarnation, address)
	}
	succeeded(t, s.end("words_2"))
	for attempt, want := range map[string]string{"words_0": "in memory", "words_1": "in a file"} {
		if have := b.output("words", attempt); have != want {
			t.Errorf("the output of %s is %q", attempt, have)
		}
	}
	s.job("words", b.plugin, "ok", "open words_0")
	s.start("words", "words_4", 0)
	succeeded(t, s.end("words_4"))
	b.logged("words", `opened "in memory"`)
	if _, err := os.Stat(restartFile(b.worker.dir.work())); err == nil {
		t.Error("a process after this one could take it for the one before")
	}
	s.endJob("words")
	eventually(t, "all is deleted", func() bool { return len(workFiles(t, b)) <= 1 }, func() string { return fmt.Sprint(workFiles(t, b)) })
}

// TestInvalidRestartState changes what a worker has left. The next process is then another incarnation, and holds nothing.
func TestInvalidRestartState(t *testing.T) {
	output := func(b *bench) string {
		files, err := filepath.Glob(filepath.Join(b.worker.dir.work(), "words.*", shuffle.FileName("words_0")))
		if err != nil || len(files) != 1 {
			t.Fatal(files, err)
		}
		return files[0]
	}
	for name, damage := range map[string]func(b *bench) error{
		"output missing": func(b *bench) error { return os.Remove(output(b)) },
		"output cut":     func(b *bench) error { return os.Truncate(output(b), 3) },
		"record damaged": func(b *bench) error { return os.Truncate(restartFile(b.worker.dir.work()), 100) },
		"copied directory": func(b *bench) error {
			work := b.worker.dir.work()
			if err := os.Rename(work, work+".old"); err != nil {
				return err
			}
			return os.CopyFS(work, os.DirFS(work+".old"))
		},
		"another address": nil,
	} {
		t.Run(name, func(t *testing.T) {
			b := shutDownBench(t, nil)
			incarnation := b.worker.incarnation
			change := func(*Config) {}
			if damage == nil {
				change = func(c *Config) { c.Advertise = "localhost:1" }
			} else if err := damage(b); err != nil {
				t.Fatal(err)
			}
			b.run(b.worker.dir.path, change)
			s := b.master.session()
			if h := s.hello; h.Incarnation == incarnation || h.Epoch != 0 || len(h.Jobs) > 0 || len(h.Running) > 0 {
				t.Errorf("it says %v, and was %s", h, incarnation)
			}
			if files, err := filepath.Glob(filepath.Join(b.worker.dir.work(), "words.*")); err != nil || len(files) > 0 {
				t.Errorf("%v, %v: is left", files, err)
			}
		})
	}
}

// TestRestartOnAnotherHost starts the next process on any port of another address. It takes only the port from the
// previous one.
func TestRestartOnAnotherHost(t *testing.T) {
	b := shutDownBench(t, nil)
	b.run(b.worker.dir.path, func(c *Config) { c.Listen = "127.0.0.2:0" })
	if address := b.worker.Address(); !strings.HasPrefix(address, "127.0.0.2:") {
		t.Errorf("it is at %s", address)
	}
}

// TestShutdownOnAFullDisk tells the leader that all outputs have to be made again.
func TestShutdownOnAFullDisk(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("words", b.plugin, "ok", "memory text")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
	dirs, err := filepath.Glob(filepath.Join(b.worker.dir.work(), "words.*"))
	if err != nil || len(dirs) != 1 {
		t.Fatal(dirs, err)
	}
	if err := os.Remove(dirs[0]); err != nil { // a test can't take away rights as root
		t.Fatal(err)
	}
	b.worker.Shutdown(time.Hour)
	s.leaving(true)
	s.release()
	receive(t, b.ended, "the end of a worker that was released")
	if _, err := os.Stat(b.worker.dir.work()); err == nil {
		t.Error("its intermediate data is left")
	}
}

// TestShutdownOnADiskThatHangs tells the leader the same, although the write never finishes.
func TestShutdownOnADiskThatHangs(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("words", b.plugin, "ok", "file text")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
	pipe := restartFile(b.worker.dir.work()) + durable.TemporarySuffix
	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	b.worker.Shutdown(0)
	b.until("the write begins", func(a *agent) bool { return a.leaving.frozen })
	b.inLoop(func(a *agent) { a.checkShutdown(time.Now().Add(a.config.waits.save + a.config.waits.release)) })
	s.leaving(true)
	s.release()
	f, err := os.OpenFile(pipe, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	receive(t, b.ended, "the end of a worker whose disk answers again")
	if _, err := os.Stat(b.worker.dir.work()); err == nil {
		t.Error("its intermediate data is left")
	}
}

// TestShutdownWithoutLeader shuts down without a leader. The worker waits only for its attempts.
func TestShutdownWithoutLeader(t *testing.T) {
	b := newBench(t, nil)
	b.master.session()
	b.master.server.Stop()
	b.worker.Shutdown(time.Hour)
	receive(t, b.ended, "the end of a worker that has nothing")

	b = newBench(t, nil)
	s := b.master.session()
	s.job("words", b.plugin, "ok", "file text", "wait")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
	b.master.server.Stop()
	b.worker.Shutdown(time.Hour)
	receive(t, b.ended, "the end of a worker that runs nothing")
	if _, err := os.Stat(restartFile(b.worker.dir.work())); err != nil {
		t.Errorf("it has kept nothing: %v", err)
	}
}

// TestEarlyReader asks for an output while the next process starts, which will have it. The reader has to wait: if it
// heard that the output is gone, the output would be made again.
func TestEarlyReader(t *testing.T) {
	b := shutDownBench(t, nil)
	work, address, k := b.worker.dir.work(), b.worker.Address(), &restartState{}
	if err := durable.Read(restartFile(work), k); err != nil {
		t.Fatal(err)
	}
	for i := range 5000 { // so that starting takes a while
		name := fmt.Sprint("words_", 10+i)
		if err := os.WriteFile(filepath.Join(work, k.Jobs[0].Dir, shuffle.FileName(name)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		k.Jobs[0].Outputs[name] = 0
	}
	if err := durable.Write(restartFile(work), k); err != nil {
		t.Fatal(err)
	}
	answer := make(chan string, 1)
	go func() {
		client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testTimeout}
		for {
			r, err := client.Get("http://" + address + "/v1/jobs/words/shuffle/1/0-1?attempts=words_0")
			if err != nil { // no process listens yet
				continue
			}
			body, err := io.ReadAll(r.Body)
			answer <- fmt.Sprint(string(body), errors.Join(err, r.Body.Close()))
			return
		}
	}()
	b.run(b.worker.dir.path, nil)
	if a := receive(t, answer, "an answer"); !strings.Contains(a, "damaged shuffle index") { // because this is not a real output
		t.Error(a)
	}
}

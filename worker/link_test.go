package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// TestReconnect loses the leader while an attempt runs and the end of another one is not acknowledged.
func TestReconnect(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	if h := s.hello; h.Id != b.worker.ID() || h.Incarnation == "" || h.Cluster != "" || h.Address != b.worker.Address() || h.Slots != 8 ||
		h.MemoryBytes != 1<<30 || h.Epoch != 0 || len(h.Running) != 0 || len(h.Jobs) != 0 {
		t.Errorf("Hello of a new worker: %v", h)
	}
	s.job("words", b.plugin, "ok", "ok", "work", "ok")
	s.start("words", "words_0", 0)
	if e := receive(t, s.ended, "the end"); e.Attempt != "words_0" {
		t.Fatalf("%v ended", e)
	}
	if e := receive(t, s.ended, "its repetition"); e.Attempt != "words_0" {
		t.Fatalf("%v ended", e)
	}
	s.start("words", "words_1", 1)
	s.running("words_1")
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(2, 1) })
	s.cut()
	again := b.master.session()
	h := again.hello
	slices.Sort(h.Running)
	if h.Incarnation != s.hello.Incarnation || h.Cluster != "test" || h.Epoch != 1 || !slices.Equal(h.Running, []string{"words_0", "words_1"}) ||
		!slices.Equal(h.Jobs, []string{"words"}) {
		t.Errorf("Hello after a lost stream: %v", h)
	}
	succeeded(t, again.end("words_0"))
	again.running("words_1")
	again.stop("words_1", "enough")
	want(t, again.end("words_1"), fault.Cancelled, "was told to stop")
	// It has the same executor, and the order on the new stream describes the job again.
	again.job("words", b.plugin, "ok", "ok", "work", "ok")
	again.start("words", "words_2", 2)
	succeeded(t, again.end("words_2"))
	// Acknowledged ends are not repeated. The worker had the acknowledgement of words_0 before it started words_2.
	for len(again.beats) > 0 {
		<-again.beats
	}
	for range 5 {
		if slices.ContainsFunc(receive(t, again.beats, "a heartbeat").GetEnded(), func(e *api.AttemptEnded) bool { return e.Attempt == "words_0" }) {
			t.Error("an acknowledged end is repeated")
		}
	}
}

// TestOlderTerm refuses a master that led before the current leader.
func TestOlderTerm(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.connected()
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(5, 1) })
	s.cut()
	s = b.master.connected()
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(4, 9) })
	s.cut()
	if b.master.session().accepted() {
		t.Fatal("the worker follows the leader of an older term")
	}
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(6, 1) })
	if s = b.master.connected(); s.hello.Epoch != 1 {
		t.Errorf("the worker is in epoch %d", s.hello.Epoch)
	}
}

// TestEpoch declares a worker lost while it is away. It drops everything. Attempts that had ended are reported with the
// epoch in which they were ordered, and don't count as running in the next one.
func TestEpoch(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("words", b.plugin, "ok", "memory text", "child", "work")
	s.start("words", "words_0", 0)
	succeeded(t, receive(t, s.ended, "an end that is not acknowledged"))
	s.start("words", "words_1", 1)
	s.running("words_1")
	var sleeper, executor int
	if _, err := fmt.Sscanf(b.logged("words", "child").Text, "child %d of %d", &sleeper, &executor); err != nil {
		t.Fatal(err)
	}
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(2, 2) })
	s.cut()
	again := b.master.session()
	slices.Sort(again.hello.Running)
	if !slices.Equal(again.hello.Running, []string{"words_0", "words_1"}) || again.hello.Epoch != 1 {
		t.Errorf("Hello: %v", again.hello)
	}
	if running := receive(t, again.beats, "a heartbeat").GetProgress(); len(running) > 0 {
		t.Fatalf("attempts of the older epoch still run: %v", running)
	}
	eventually(t, "the executor of the older epoch ends", func() bool { return !alive(executor) && !alive(sleeper) }, func() string { return "" })
	eventually(t, "what was held in the older epoch is given back", func() bool {
		bytes, _ := b.worker.outputs.used()
		return bytes == 0
	}, func() string { return fmt.Sprint(b.worker.outputs.used()) })
	late := receive(t, again.ended, "the late end")
	if late.Attempt != "words_0" || late.Epoch != 1 {
		t.Errorf("%s of epoch %d ended", late.Attempt, late.Epoch)
	}
	succeeded(t, late)

	again.job("words", b.plugin, "ok", "ok", "ok", "work")
	again.start("words", "words_2", 2)
	again.running("words_2")
	for len(again.ended) > 0 {
		if e := <-again.ended; e.Attempt != "words_0" {
			t.Errorf("the end of %s is reported, although it was dropped", e.Attempt)
		}
	}
	again.cut()
	last := b.master.session()
	if !slices.Equal(last.hello.Running, []string{"words_2"}) || last.hello.Epoch != 2 {
		t.Errorf("Hello: %v", last.hello)
	}
	last.stop("words_2", "enough")
	if e := last.end("words_2"); e.Epoch != 2 {
		t.Errorf("%s ended in epoch %d", e.Attempt, e.Epoch)
	}
}

// TestCurrentEpochs tells executors the current epochs, including executors that load a job later.
func TestCurrentEpochs(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	epochs := func(latest uint64, standing ...uint64) {
		s.send(&api.MasterMessage{Message: &api.MasterMessage_Epochs{Epochs: &api.Epochs{Latest: latest, Standing: standing}}})
	}
	epochs(3, 1, 2)
	s.job("words", b.plugin, "ok", "work")
	s.start("words", "words_0", 0)
	b.logged("words", "epochs 3 [1 2]")
	epochs(4, 1)
	b.logged("words", "epochs 4 [1]")
}

// TestFindsTheLeader follows the hint of a master that does not lead, and keeps looking if no master answers there.
func TestFindsTheLeader(t *testing.T) {
	leader, follower := newFakeMaster(t), newFakeMaster(t)
	follower.leader = leader.address
	b := newBench(t, func(c *Config) { c.Masters = []string{loopback.Address(), follower.address} })
	s := leader.session()
	if s.hello.Id != b.worker.ID() {
		t.Errorf("Hello: %v", s.hello)
	}
	// The leader steps down in favour of a master that the worker was not told about.
	next := newFakeMaster(t)
	follower.set(func(m *fakeMaster) { m.leader = next.address })
	leader.set(func(m *fakeMaster) { m.leader = next.address })
	s.cut()
	next.session()
}

// TestAnotherLeads leaves a silent master that keeps the stream open after another one has become the leader.
func TestAnotherLeads(t *testing.T) {
	hung, next := newFakeMaster(t), newFakeMaster(t)
	next.leader = hung.address
	hung.members = []string{hung.address, next.address}
	newBench(t, func(c *Config) { c.Masters = []string{hung.address, next.address} })
	s := hung.session()
	next.set(func(m *fakeMaster) { m.leader = "" })
	next.session()
	receive(t, s.gone, "the end of the stream to the master that hangs")
}

// TestSlowWelcome makes a master take longer for its Welcome than a worker waits at first.
func TestSlowWelcome(t *testing.T) {
	m := newFakeMaster(t)
	m.set(func(m *fakeMaster) { m.delay = 100 * time.Millisecond })
	newBench(t, func(c *Config) { c.Masters, c.waits.welcome = []string{m.address}, 10*time.Millisecond })
	m.connected()
}

// TestSlowWelcomeUnderTwoNames makes a master take longer for its Welcome than a worker waits before it looks for
// another one. The worker then finds the same master under its other name.
func TestSlowWelcomeUnderTwoNames(t *testing.T) {
	m := newFakeMaster(t)
	m.set(func(m *fakeMaster) { m.delay = 100 * time.Millisecond })
	alias := strings.Replace(m.address, ":", ":0", 1) // the same port
	newBench(t, func(c *Config) { c.Masters, c.waits.late = []string{m.address, alias}, 10*time.Millisecond })
	m.connected()
}

// TestSilentLeader gives up a silent leader that keeps the connection open, and connects again.
func TestSilentLeader(t *testing.T) {
	m := newFakeMaster(t)
	m.set(func(m *fakeMaster) { m.welcome.SilenceMillis = 50 })
	newBench(t, func(c *Config) { c.Masters = []string{m.address} })
	receive(t, m.session().gone, "the end of the silent stream")
	m.session()
}

// pingStream delivers empty messages of a master, one for each interval, and then ends.
type pingStream struct {
	workerStream
	interval time.Duration
	left     int
}

func (s *pingStream) Recv() (*api.MasterMessage, error) {
	if s.left == 0 {
		return nil, io.EOF
	}
	s.left--
	time.Sleep(s.interval)
	return &api.MasterMessage{}, nil
}

// TestWatchdog checks that each message of the leader, even an empty one, restarts the limit for its silence.
func TestWatchdog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pings, interval = 5, time.Second
		l := newLink(&agent{Worker: &Worker{}, inbox: make(chan func(), pings)})
		within, heard := timeouts{late: never, silent: 2 * interval}, make(chan timeouts, 1)
		start := time.Now()
		var receiver sync.WaitGroup
		defer receiver.Wait()
		receiver.Go(func() { _ = l.receiveOrders(&pingStream{interval: interval, left: pings}, within, heard) })
		err := l.watch(t.Context(), "leader", within, heard)
		if took, want := time.Since(start), pings*interval+within.silent; !errors.Is(err, errSilent) || took != want {
			t.Errorf("%v after %v, want %v after %v", err, took, errSilent, want)
		}
	})
}

// TestNoLeader lets a worker look for a leader that does not exist. It logs that, with the masters' answers.
func TestNoLeader(t *testing.T) {
	nobody, log := loopback.Address(), &lockedBuffer{}
	waits := testWaits()
	waits.search = time.Millisecond
	w, err := New(Config{
		Dir: t.TempDir(), Masters: []string{nobody}, check: func(string, string, bool) error { return nil }, waits: waits,
		Log: slog.New(slog.NewTextHandler(log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx) }()
	eventually(t, "the worker complains twice", func() bool {
		text := log.String()
		return strings.Count(text, "is --master right") > 1 && strings.Contains(text, nobody+": ") && strings.Contains(text, "refused")
	}, log.String)
	cancel()
	if err := receive(t, ended, "the worker's end"); err != nil {
		t.Error(err)
	}
}

// TestRefused ends a worker that a master refuses permanently.
func TestRefused(t *testing.T) {
	m := newFakeMaster(t)
	m.refuse = fault.WithClass(fault.Permanent, errors.New("this is cluster other"))
	w, err := New(Config{Dir: t.TempDir(), Masters: []string{m.address}, check: func(string, string, bool) error { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	if err := w.Run(ctx); err == nil || !strings.Contains(err.Error(), "refuses this worker: this is cluster other") {
		t.Errorf("Run returned %v", err)
	}
}

// TestRefusedLater refuses a worker that was accepted before. Its work may still count, so it keeps asking, and says
// why it waits.
func TestRefusedLater(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.connected()
	b.master.set(func(m *fakeMaster) { m.refuse = fault.WithClass(fault.Permanent, errors.New("nobody reaches it")) })
	s.cut()
	const text = "a master refuses this worker"
	eventually(t, "it says so", func() bool { return strings.Contains(b.log.String(), text) }, b.log.String)
	b.master.set(func(m *fakeMaster) { m.refuse = nil })
	b.master.session()
	if n := strings.Count(b.log.String(), text); n != 1 {
		t.Errorf("it says so %d times", n)
	}
}

// TestRefusedForGood replaces the masters by those of another cluster.
func TestRefusedForGood(t *testing.T) {
	m, waits := newFakeMaster(t), testWaits()
	waits.refused = 0
	w, err := New(Config{Dir: t.TempDir(), Masters: []string{m.address}, waits: waits})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- w.Run(t.Context()) }()
	s := m.connected()
	m.set(func(m *fakeMaster) { m.refuse = fault.WithClass(fault.Permanent, errors.New("this is cluster other")) })
	s.cut()
	if err := receive(t, ended, "the worker's end"); err == nil || !strings.Contains(err.Error(), "this is cluster other") {
		t.Errorf("Run returned %v", err)
	}
}

// TestOtherCluster ends a worker that was configured for another cluster than the masters'. That may be a mistake, so
// its directory can still be used with either.
func TestOtherCluster(t *testing.T) {
	m := newFakeMaster(t)
	dir := t.TempDir()
	w, err := New(Config{Dir: dir, Cluster: "mine", Masters: []string{m.address}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	if err := w.Run(ctx); err == nil || !strings.Contains(err.Error(), "of cluster test, but this worker belongs to mine") {
		t.Errorf("Run returned %v", err)
	}
	if d, err := openDirectory(dir, "", "test"); err != nil {
		t.Error(err)
	} else if err := d.close(); err != nil {
		t.Error(err)
	}
}

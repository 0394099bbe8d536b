package worker

import (
	"slices"
	"testing"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// TestRejoin replaces the masters by new ones, which name an earlier term and the same epoch.
func TestRejoin(t *testing.T) {
	b := newBench(t, nil)
	first := b.master.session()
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(5, 1) })
	first.cut()
	s := b.master.session()
	s.job("words", b.plugin, "ok", "memory text", "work")
	s.start("words", "words_0", 0)
	succeeded(t, receive(t, s.ended, "an end that is not acknowledged"))
	s.start("words", "words_1", 1)
	s.running("words_1")

	b.master.set(func(m *fakeMaster) { m.refuse = fault.WithClass(fault.Permanent, api.ErrNewMasters) })
	s.cut()
	eventually(t, "the outputs are dropped", func() bool {
		bytes, _ := b.worker.outputs.used()
		return bytes == 0
	}, func() string { return "" })
	b.master.set(func(m *fakeMaster) { m.refuse, m.welcome = nil, welcomeOf(1, 1) })
	again := b.master.session()
	if h := again.hello; h.Epoch != 0 || len(h.Jobs)+len(h.Running) > 0 || h.Incarnation == s.hello.Incarnation || !slices.Contains(h.Former, s.hello.Incarnation) {
		t.Errorf("Hello: %v", h)
	}
	if beat := receive(t, again.beats, "a heartbeat"); len(beat.Ended)+len(beat.Progress) > 0 {
		t.Errorf("it reports attempts of the old cluster: %v", beat)
	}
}

// TestRolledBack has masters that know the worker, but stay in an earlier term.
func TestRolledBack(t *testing.T) {
	b := newBench(t, func(c *Config) { c.waits.deposed = 0 })
	s := b.master.connected()
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(5, 1) })
	s.cut()
	s = b.master.connected()
	b.master.set(func(m *fakeMaster) { m.welcome = welcomeOf(4, 1) })
	s.cut()
	for range 2 {
		if b.master.session().accepted() {
			t.Fatal("the worker follows the leader of an earlier term")
		}
	}
	if h := b.master.connected().hello; h.Epoch != 0 || h.Incarnation == s.hello.Incarnation || len(h.Former) > 0 {
		t.Errorf("Hello: %v", h)
	}
}

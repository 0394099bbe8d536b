package worker

import (
	"fmt"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/queue"
	"fletch/internal/cluster/api"
)

func TestShares(t *testing.T) {
	a := &agent{Worker: &Worker{config: Config{MemoryBytes: 1600 << 20, waits: testWaits()}, outputs: &outputs{budget: 400 << 20, files: 9}}, children: map[*child]bool{}}
	add := func(user string, weight int32, askedMiB ...int64) *child {
		c := &child{stages: true, out: queue.New[*api.AgentMessage]()}
		c.job = &job{order: &api.JobOrder{User: user, Weight: weight}, child: c, attempts: map[string]*attempt{}}
		for i, mib := range askedMiB {
			c.job.attempts[fmt.Sprint(i)] = &attempt{order: &api.StartOrder{MemoryBytes: mib << 20}}
		}
		a.children[c] = true
		return c
	}
	want := func(wanted map[*child][2]int64) {
		t.Helper()
		a.share()
		for c, want := range wanted {
			if m := a.limitsOf(c); [2]int64{m.GetMemoryBytes() >> 20, m.GetTaskBytes() >> 20} != want {
				t.Errorf("%s has %v, want %v MiB", c.user(), m, want)
			}
		}
	}
	// Bob's requests come out of his own part.
	wanted := map[*child][2]int64{add("ann", 2, 0): {620}, add("bob", 1, 100, 60): {75, 160}, add("bob", 1, 0): {75}}
	add("idle", 1)
	for range 100 {
		wanted[add("flood", 0, 0)] = [2]int64{16}
	}
	want(wanted)

	// Requests beyond it take from the blocks too, as far as these are not in memory already.
	clear(a.children)
	ann, bob := add("ann", 1, 0), add("bob", 1, 1064)
	a.outputs.take(300 << 20)
	want(map[*child][2]int64{ann: {188}, bob: {47, 1064}})
	a.outputs.give(300 << 20)
	want(map[*child][2]int64{ann: {321}, bob: {80, 1064}})
	if a.outputs.take(135<<20) || !a.outputs.take(134<<20) {
		t.Error("the blocks don't have a quarter of what is left")
	}
}

// hoard starts a job of a user whose one task takes memory.
func (b *bench) hoard(s *session, user string, mib int, start *api.StartOrder) {
	s.job(start.Job, b.plugin, "ok", fmt.Sprint("hoard ", mib))
	b.until("the job is known", func(a *agent) bool { return a.jobs[start.Job] != nil })
	b.inLoop(func(a *agent) { a.jobs[start.Job].order.User = user })
	start.Attempt, start.Task = start.Job+"_0", &api.Task{}
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: start}})
}

// TestFloodGivesWay has a user with more than their share, although each of their executors may be within its slack. Another user's extra attempt stays.
func TestFloodGivesWay(t *testing.T) {
	for name, sizes := range map[string][]int{"many small": {70, 70, 70, 70, 85}, "one large": {100, 230}} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 512<<20, time.Millisecond })
			s := b.master.session()
			for i, mib := range sizes {
				b.hoard(s, "ann", mib, &api.StartOrder{Job: fmt.Sprint("ann", i)})
				b.logged(fmt.Sprint("ann", i), "hoarded")
			}
			b.hoard(s, "bob", 190, &api.StartOrder{Job: "bob", Extra: true})
			b.logged("bob", "hoarded")
			b.until("the largest of ann's executors is killed", func(a *agent) bool { return a.attempts[fmt.Sprint("ann", len(sizes)-1, "_0")] == nil })
			s.running("bob_0")
		})
	}
}

// TestAskedMemory lets a task keep what it has asked for. The job that gives way would fit alone, so it is not to blame.
func TestAskedMemory(t *testing.T) {
	b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 512<<20, time.Millisecond })
	s := b.master.session()
	b.hoard(s, "ann", 330, &api.StartOrder{Job: "asks", MemoryBytes: 330 << 20})
	b.logged("asks", "hoarded")
	b.hoard(s, "ann", 200, &api.StartOrder{Job: "other"})
	e := s.end("other_0")
	if want(t, e, fault.Interrupted, "its share is 68 MiB", "RunOn"); !e.GetError().GetOutOfMemory() {
		t.Error("the failure is not marked")
	}
	s.running("asks_0")
}

func TestIdleExecutorGivesWay(t *testing.T) {
	b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.idle = 256<<20, time.Millisecond })
	s := b.master.session()
	b.hoard(s, "ann", 130, &api.StartOrder{Job: "idle"})
	b.logged("idle", "hoarded")
	s.stop("idle_0", "enough") // it keeps the memory
	s.end("idle_0")
	b.hoard(s, "ann", 130, &api.StartOrder{Job: "busy"})
	b.until("the idle executor has ended", func(a *agent) bool { return a.jobs["idle"].child == nil })
	s.running("busy_0")
}

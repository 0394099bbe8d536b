package worker

import (
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// TestMemory kills the executor that exceeds its share while memory is short, and no other.
func TestMemory(t *testing.T) {
	b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 256<<20, time.Millisecond })
	s := b.master.session()
	s.job("small", b.plugin, "ok", "work", "ok")
	s.start("small", "small_0", 0)
	s.running("small_0")
	s.job("large", b.plugin, "ok", "hoard 300", "work")
	s.start("large", "large_1", 1)
	s.start("large", "large_0", 0)
	b.logged("small", "limit 100663296") // half of three quarters
	for _, e := range s.ends("large_0", "large_1") {
		want(t, e, fault.User, "MiB on this worker, but its share is 96 MiB", "Map at main.go:8", "--memory")
	}
	b.logged("small", "limit 201326592")
	s.stop("small_0", "enough")
	want(t, s.end("small_0"), fault.Cancelled, "was told to stop")
}

// TestMemoryCutsDump has two executors that are slow to print their stacks while memory is short. Only the one that holds the memory is cut off.
func TestMemoryCutsDump(t *testing.T) {
	b := newBench(t, func(c *Config) {
		c.MemoryBytes, c.waits.shrink, c.waits.evict = 1<<30, time.Millisecond, time.Millisecond
	})
	s := b.master.session()
	s.job("hung", b.plugin, "mute ok", "hang")
	s.start("hung", "hung_0", 0)
	s.running("hung_0")
	b.inLoop(func(a *agent) { a.killExecutor(a.jobs["hung"].child, &killReason{what: "it hangs"}) })
	s.job("large", b.plugin, "mute ok", "hoard 1100")
	s.start("large", "large_0", 0)
	want(t, s.end("large_0"), fault.User, "MiB on this worker, but its share is 384 MiB") // the other one still has its half
	b.inLoop(func(a *agent) {
		if a.attempts["hung_0"] == nil {
			t.Error("the executor that holds little memory was cut off too")
		}
	})
}

// TestMemoryShrinks gives an executor time to adapt to a smaller share. If it can't, its job is not to blame.
func TestMemoryShrinks(t *testing.T) {
	const shrink = 300 * time.Millisecond
	b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 512<<20, shrink })
	s := b.master.session()
	s.job("first", b.plugin, "ok", "hoard 330")
	s.start("first", "first_0", 0)
	eventually(t, "it has its memory", func() bool {
		return receive(t, s.beats, "a heartbeat").GetResidentBytes() > 330<<20
	}, func() string { return "" })
	begun := time.Now()
	s.job("second", b.plugin, "ok", "hoard 180")
	s.start("second", "second_0", 0)
	want(t, s.end("first_0"), fault.Interrupted, "but its share is 192 MiB")
	if took := time.Since(begun); took < shrink {
		t.Errorf("killed after %v", took)
	}
	s.running("second_0")
}

// TestExtraGivesWay is TestMemoryShrinks with a second job that has no slot any more.
func TestExtraGivesWay(t *testing.T) {
	for name, extra := range map[string]bool{"to a slot": false, "to an earlier extra attempt": true} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 512<<20, time.Millisecond })
			s := b.master.session()
			start := func(job string, extra bool) {
				s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{Attempt: job + "_0", Job: job, Task: &api.Task{}, Extra: extra}}})
			}
			s.job("first", b.plugin, "ok", "hoard 330")
			start("first", extra)
			b.logged("first", "hoarded 330")
			s.job("second", b.plugin, "ok", "hoard 180", "ok")
			s.start("second", "second_1", 1)
			succeeded(t, s.end("second_1"))
			start("second", true)
			want(t, s.end("second_0"), fault.Interrupted, "the task waits for a slot")
			s.running("first_0")
		})
	}
}

// TestMemoryWhileLoading fails a job that uses too much memory before its first attempt. Otherwise it would be loaded
// again for ever.
func TestMemoryWhileLoading(t *testing.T) {
	b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 128<<20, time.Millisecond })
	s := b.master.session()
	s.job("large", b.plugin, "hoard 400", "ok")
	s.start("large", "large_0", 0)
	want(t, s.end("large_0"), fault.User, "but its share is 96 MiB")
}

// TestMemoryToSpare leaves an executor alone that exceeds its share while the worker has enough memory.
func TestMemoryToSpare(t *testing.T) {
	b := newBench(t, func(c *Config) { c.MemoryBytes, c.waits.shrink = 2<<30, time.Millisecond })
	s := b.master.session()
	for _, id := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		s.job(id, b.plugin, "ok", "work", "hoard 300")
		s.start(id, id+"_0", 0)
	}
	s.running("a_0", "b_0", "c_0", "d_0", "e_0", "f_0", "g_0", "h_0") // a share is 192 MiB
	s.start("a", "a_1", 1)
	b.logged("a", "hoarded 300")
	for range len(s.beats) + 5 { // the latest checks found nothing wrong
		receive(t, s.beats, "a heartbeat")
	}
	s.running("a_0", "a_1")
}

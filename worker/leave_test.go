package worker

import (
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// leaving waits for a heartbeat that says that the worker is leaving, and whether its time is up.
func (s *session) leaving(ending bool) {
	s.t.Helper()
	s.beat("a heartbeat of a worker that leaves", func(beat *api.Heartbeat) bool { return beat.Leaving && beat.Ending == ending })
}

func (s *session) leave(within time.Duration) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Leave{Leave: &api.Leave{ForMillis: within.Milliseconds()}}})
}

func (s *session) release() {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Released{Released: &api.Released{}}})
}

// TestLeave asks a worker to leave that runs an attempt and holds an output. It continues with both until it is
// released, even under another leader, and starts nothing new.
func TestLeave(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("words", b.plugin, "ok", "memory text", "work", "ok")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
	s.start("words", "words_1", 1)
	s.running("words_1")
	s.release() // too early: the worker has not asked for it
	s.leave(time.Hour)
	s.leaving(false)
	s.start("words", "words_2", 2)
	want(t, s.end("words_2"), fault.Interrupted, "the worker is leaving")
	s.cut()
	s = b.master.session()
	if !s.hello.Leaving {
		t.Error("the next leader is not told")
	}
	s.running("words_1")
	if bytes, _ := b.worker.outputs.used(); bytes == 0 {
		t.Error("the output was dropped")
	}
	s.stop("words_1", "enough")
	want(t, s.end("words_1"), fault.Cancelled)
	s.release()
	receive(t, b.ended, "the end of a worker that was released")
}

// TestLeaveBeforeTheJobIsLoaded returns attempts that were ordered but have not started.
func TestLeaveBeforeTheJobIsLoaded(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("words", b.plugin, "hang", "ok")
	s.start("words", "words_0", 0)
	s.leave(time.Hour)
	want(t, s.end("words_0"), fault.Interrupted, "the worker is leaving")
}

// TestLeaveInTime lets a worker's time run out while it is busy. It tells the leader and ends, whether or not the
// leader answers.
func TestLeaveInTime(t *testing.T) {
	for name, answers := range map[string]bool{"released": true, "not released": false} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, nil)
			s := b.master.session()
			s.job("words", b.plugin, "ok", "work")
			s.start("words", "words_0", 0)
			s.running("words_0")
			s.leave(never)
			s.leaving(false)
			s.leave(0) // the earlier deadline counts
			s.leaving(true)
			if answers {
				s.release()
			} else {
				b.inLoop(func(a *agent) { a.checkLeaving(time.Now().Add(a.config.waits.release)) })
			}
			receive(t, b.ended, "the worker's end")
		})
	}
}

// TestLeaveAlone lets workers leave without a leader. One that holds nothing ends at once, the others when their time
// is up.
func TestLeaveAlone(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.leave(time.Hour)
	s.leaving(false)
	b.master.server.Stop()
	receive(t, b.ended, "the end of a worker that has nothing")

	b = newBench(t, nil)
	s = b.master.session()
	s.job("words", b.plugin, "ok", "work")
	s.start("words", "words_0", 0)
	s.running("words_0")
	s.leave(time.Hour)
	s.leaving(false)
	b.master.server.Stop()
	b.until("the worker has lost its leader", func(a *agent) bool { return a.link.leader.Load() == nil })
	b.inLoop(func(a *agent) {
		if a.checkLeaving(time.Now()); a.leaving.over {
			t.Error("a busy worker ends before its time is up")
		}
		a.checkLeaving(a.leaving.by)
	})
	receive(t, b.ended, "the end of a worker whose time is up")
}

// TestEphemeral checks that the end of a notice is kept for the handover, and that such a worker takes no outputs.
func TestEphemeral(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Ephemeral = true })
	s := b.master.session()
	refuses := func(attempt, why string) {
		t.Helper()
		s.send(&api.MasterMessage{Message: &api.MasterMessage_Copy{Copy: &api.CopyOrder{Job: "words", From: b.worker.Address(), Attempts: []string{attempt}}}})
		if got := s.beat("an answer", func(beat *api.Heartbeat) bool { return len(beat.Copied) > 0 }).Copied[0]; !strings.Contains(got.Error, why) {
			t.Errorf("%v, want %q", got, why)
		}
	}
	refuses("words_0", "it has no output here")
	refuses("words/../../x", "not the name of an attempt")
	b.worker.Shutdown(time.Hour)
	s.beat("its notice", func(beat *api.Heartbeat) bool { return beat.ForGood })
	refuses("words_0", "it is leaving too")
	b.inLoop(func(a *agent) {
		if a.checkLeaving(a.leaving.by.Add(maxLastHandover - 1)); a.leaving.over || !a.leaving.ending {
			t.Errorf("just before the end of its notice: %+v", a.leaving)
		}
		a.checkLeaving(time.Now().Add(time.Hour))
	})
	receive(t, b.ended, "the worker's end")
}

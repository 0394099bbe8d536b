package lead

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// filled reports that a job has filled the disk, and that all attempts have failed.
func (p *peer) filled(filler string) {
	h := &api.Heartbeat{DiskFiller: filler}
	for _, start := range p.take(len(p.started)) {
		e := &api.Error{Message: "no space", Disk: api.Error_CROWDED_OUT}
		if start.GetJob() == filler {
			e.Disk = api.Error_EXCEEDED
		}
		h.Ended = append(h.Ended, &api.AttemptEnded{Attempt: start.GetAttempt(), Epoch: p.epoch, Error: e})
	}
	p.say(h)
	p.world.settle()
}

func (w *world) wantAborted(id, text string) {
	w.t.Helper()
	if err := w.job(id).Err(); !strings.Contains(fmt.Sprint(err), text) {
		w.t.Errorf("job %s has the error %v, want %q", id, err, text)
	}
}

func TestFillerFailsAlone(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("small", 2, state.Settings{MaxRetryable: 1})
	w.submit("large", 20, state.Settings{})
	for range maxFaults {
		one.filled("large")
		two.filled("large")
		w.pass(time.Second)
	}
	w.wantAborted("large", "no space left on worker w2")
	if w.suspended() != "" || len(w.leader.excluded) > 0 {
		t.Errorf("%q are suspended, and %v excluded", w.suspended(), w.leader.excluded)
	}
	w.finishAll(one, two)
	w.wantSucceeded("small")
}

func TestJobLeavesASmallDisk(t *testing.T) {
	w := newWorld(t)
	small, large := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 20, state.Settings{})
	small.filled("a")
	if w.pass(time.Second); w.suspended() != "" {
		t.Error("the worker is suspended")
	}
	w.finishAll(large)
	w.wantSucceeded("a")
}

// TestFillerYieldsItsOutputs has a job that can only run where the outputs of another one leave no room.
func TestFillerYieldsItsOutputs(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("small", 2, state.Settings{})
	two.finish(1, &api.Error{Message: "no mount", OfMachine: true})
	w.submit("large", 20, state.Settings{})
	for range 2 { // the second attempts were ordered while temporary files may still have been there
		one.filled("large")
		w.pass(2 * freeingTime)
	}
	if err := w.job("large").Err(); err != nil {
		t.Fatal(err)
	}
	one.filled("large")
	w.wantAborted("large", "another job can't go on")
}

func TestPublishingJobIsNotAborted(t *testing.T) {
	w := newWorld(t)
	p := w.connect(&api.Hello{Id: "w1", Slots: 2})
	w.submit("a", 2, state.Settings{})
	p.answer = func(*api.Step) *api.AttemptEnded { return nil }
	w.finishAll(p)
	p.say(&api.Heartbeat{DiskFiller: "a", Jobs: []*api.JobUsage{{Job: "a", DiskBytes: 2}}})
	w.leader.users[""].MaxDiskBytes = 1
	w.leader.Tick(w.now)
	p.end(performed)
	w.wantSucceeded("a")
}

func TestDiskQuota(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 2, state.Settings{})
	w.submit("b", 2, state.Settings{})
	for i, p := range []*peer{one, two, two} {
		p.say(&api.Heartbeat{Jobs: []*api.JobUsage{{Job: "a", DiskBytes: 60}, {Job: "b", DiskBytes: 40}}})
		w.leader.users[""].MaxDiskBytes = 100
		w.leader.Tick(w.now)
		if w.settle(); w.job("a").Status.Ended() != (i > 0) || w.job("b").Status.Ended() {
			t.Fatalf("after report %d, the jobs are %v and %v", i, w.job("a").Status, w.job("b").Status)
		}
	}
	w.wantAborted("a", "limit is 100 B")
}

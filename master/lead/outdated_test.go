package lead

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fletch/api"
	"fletch/master/state"
)

// takeOverFromOldMasters begins a term in which job a has a program of the previous protocol.
func (w *world) takeOverFromOldMasters() {
	w.job("a").Code = state.Code{Plugin: "x", Program: "y", Protocol: api.Protocol - 1}
	w.perform = performed
	w.steps = nil
	w.lead()
}

func TestOutdatedJobEnds(t *testing.T) {
	for _, finished := range []int{0, 1, 2} {
		w := newWorld(t)
		old := w.workers(performed)[0]
		w.offer(graphOf("a"), true)
		old.finish(finished, nil)
		w.takeOverFromOldMasters()
		upgraded := w.connect(&api.Hello{Id: "w1", Slots: 2, Epoch: old.epoch})
		w.pass(time.Second)

		j := w.job("a")
		if j.Status != state.Failed || !strings.Contains(fmt.Sprint(j.Err()), "rebuild the job, and submit it again") {
			t.Errorf("after %d tasks, the job is %s: %v", finished, j.Status, j.Err())
		}
		if j.Leftovers || len(upgraded.started) > 0 {
			t.Errorf("the job has leftovers: %t; these attempts run: %v", j.Leftovers, upgraded.started)
		}
		w.wantSteps("CLEAN_UP w1")
	}
}

func TestOutdatedJobFinishesItsCommit(t *testing.T) {
	w, _ := committing(t, state.Settings{}, hangs)
	w.takeOverFromOldMasters()
	w.connect(&api.Hello{Id: "w1", Slots: 2, Protocol: api.Protocol - 1})
	w.pass(time.Minute)
	if waits := w.leader.Waits("a"); !strings.Contains(waits, "upgrade the worker") {
		t.Errorf("the job waits for %q", waits)
	}
	w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.pass(time.Second)
	w.wantSucceeded("a")
}

func TestOldWorkerGetsNothing(t *testing.T) {
	w := newWorld(t)
	old := w.connect(&api.Hello{Id: "w1", Slots: 2, Protocol: api.Protocol - 1})
	w.offer(graphOf("a"), true)
	w.pass(time.Second)
	if waits := w.leader.Waits("a"); !strings.Contains(waits, "w1: ") || !strings.Contains(waits, "upgrade the worker") {
		t.Errorf("the job waits for %q", waits)
	}
	w.finishAll(w.connect(&api.Hello{Id: "w2", Slots: 1}))
	w.wantSucceeded("a")
	if len(old.told) > 0 {
		t.Errorf("the old worker was told of %v", old.told)
	}
}

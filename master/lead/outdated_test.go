package lead

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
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
		w.offer(graphOf("a"))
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
	w := newWorld(t)
	old := w.workers(at(api.Step_COMMIT, hangs))[0]
	w.offer(graphOf("a"))
	w.finishAll(old)
	w.takeOverFromOldMasters()
	upgraded := w.connect(&api.Hello{Id: "w1", Slots: 2})
	w.pass(time.Second)
	if w.wantSucceeded("a"); slices.Contains(upgraded.programs, "y") {
		t.Error("the worker was told to run the job's program")
	}
}

// Only the job's program can commit to a connector.
func TestOutdatedJobCannotCommitToConnector(t *testing.T) {
	w, _ := committing(t, state.Settings{}, hangs)
	w.takeOverFromOldMasters()
	upgraded := w.connect(&api.Hello{Id: "w1", Slots: 2})
	w.pass(time.Second)

	j := w.job("a")
	if !j.Decided || j.Status != state.Failed || !strings.Contains(fmt.Sprint(j.Err()), "submit it again") {
		t.Errorf("the job is %s: %v; its commit is decided: %t", j.Status, j.Err(), j.Decided)
	}
	if slices.Contains(upgraded.programs, "y") {
		t.Error("the worker was told to run the job's program")
	}
}

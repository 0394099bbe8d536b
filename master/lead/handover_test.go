package lead

import (
	"slices"
	"testing"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// leavingWorld returns a cluster in which w1 holds the outputs of three tasks, w2 reads them, and w1 has just got notice.
func leavingWorld(t *testing.T) (w *world, leaver, stayer *peer) {
	t.Helper()
	w = newWorld(t)
	leaver = w.connect(&api.Hello{Id: "w1", Slots: 3})
	w.submit("a", 3, state.Settings{})
	stayer = w.connect(&api.Hello{Id: "w2", Slots: 2})
	leaver.say(&api.Heartbeat{Leaving: true, ForGood: true})
	leaver.finish(3, nil)
	w.pass(TickInterval)
	return w, leaver, stayer
}

// copied answers the orders to copy, and returns the outputs.
func (p *peer) copied(failure string) (outputs []string) {
	p.world.t.Helper()
	if outputs, p.copies = p.copies, nil; len(outputs) == 0 {
		p.world.t.Fatalf("%s has no order to copy", p.hello.GetId())
	}
	h := &api.Heartbeat{}
	for _, name := range outputs {
		h.Copied = append(h.Copied, &api.Copied{Attempt: name, Error: failure, Gone: failure == "gone"})
	}
	p.say(h)
	return outputs
}

func (w *world) wantHolders(want ...string) {
	w.t.Helper()
	if got, lost := w.leader.Demand().Holders, w.job("a").Stages[0].Failed; !slices.Equal(got, want) || lost > 0 {
		w.t.Fatalf("the holders are %v, want %v; %d finished tasks were lost", got, want, lost)
	}
}

func TestHandover(t *testing.T) {
	w, leaver, stayer := leavingWorld(t)
	outputs := stayer.copied("")
	w.pass(4 * TickInterval)
	if w.wantHolders("w2"); !leaver.released || !slices.Equal(stayer.readsFrom, []string{"w2:1"}) {
		t.Fatalf("it may end: %v; the readers know of %v", leaver.released, stayer.readsFrom)
	}

	lost := &api.Error{Class: uint32(fault.FetchFailed), Lost: outputs[:1]}
	stayer.finish(2, lost)
	w.wantHolders("w2")
	if stayer.finish(1, lost); w.job("a").Stages[0].Failed != 1 {
		t.Error("a reader that knew the new holder was not believed")
	}
	w.finishAll(stayer)
	w.wantSucceeded("a")
}

func TestHandoverFindsAnotherReceiver(t *testing.T) {
	for name, happens := range map[string]func(*peer){
		"it fails":              func(p *peer) { p.copied("disk full") },
		"it hangs":              func(p *peer) { p.world.pass(copyTime) },
		"it is disconnected":    (*peer).leave,
		"it leaves with a copy": func(p *peer) { p.copied(""); p.say(&api.Heartbeat{Leaving: true, ForGood: true}) },
		"it leaves as the holder": func(p *peer) {
			p.copied("")
			p.world.pass(TickInterval)
			p.say(&api.Heartbeat{Leaving: true, ForGood: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, _, stayer := leavingWorld(t)
			third := w.connect(&api.Hello{Id: "w3", Slots: 2})
			happens(stayer)
			w.pass(TickInterval)
			third.copied("")
			w.pass(TickInterval)
			w.wantHolders("w3")
		})
	}
}

// TestReceiverStaysForMove gives notice to an idle receiver while the move is in the log, but not applied.
func TestReceiverStaysForMove(t *testing.T) {
	w, _, stayer := leavingWorld(t)
	third := w.connect(&api.Hello{Id: "w3", Slots: 2})
	stayer.copied("disk full")
	w.pass(TickInterval)
	third.copied("")
	w.leader.Tick(w.now)
	third.say(&api.Heartbeat{Leaving: true, ForGood: true})
	w.pass(TickInterval)
	w.wantHolders("w3")
}

func TestSlowSenderIsNotAskedTwice(t *testing.T) {
	w, _, stayer := leavingWorld(t)
	one, two := w.connect(&api.Hello{Id: "w3", Slots: 1}), w.connect(&api.Hello{Id: "w4", Slots: 1})
	stayer.copied("disk full")
	if w.pass(3 * copyTime); len(one.copies)+len(two.copies)+len(stayer.copies) != 3 {
		t.Errorf("the orders are %v, %v and %v", one.copies, two.copies, stayer.copies)
	}
}

func TestSlowReceiverStillCounts(t *testing.T) {
	w, _, stayer := leavingWorld(t)
	w.pass(3 * copyTime)
	if n := len(stayer.copied("")); n != 3 {
		t.Errorf("%d copies of 3 outputs were ordered", n)
	}
	w.pass(TickInterval)
	w.wantHolders("w2")
}

func TestDamagedOutputsAreGivenUp(t *testing.T) {
	w, leaver, stayer := leavingWorld(t)
	for range maxGone {
		stayer.copied("gone")
		w.pass(TickInterval)
	}
	leaver.say(&api.Heartbeat{Ending: true})
	if w.pass(TickInterval); len(stayer.copies) > 0 || !leaver.released {
		t.Errorf("%v are copied; it may end: %v", stayer.copies, leaver.released)
	}
}

// TestLateReceiver has the only receiver arrive when the time is up. It has performed a step with files, which its first task must not follow
// with the end of the job.
func TestLateReceiver(t *testing.T) {
	w, leaver, stayer := leavingWorld(t)
	stayer.leave()
	leaver.say(&api.Heartbeat{Ending: true})
	w.pass(2 * TickInterval)
	late := w.connect(&api.Hello{Id: "w3", Slots: 2})
	late.connection.jobs["a"] = &sentJob{filesOnly: true}
	w.pass(TickInterval)
	late.copied("")
	late.let = nil
	w.pass(lostAfter)
	if w.wantHolders("w3"); len(late.started) == 0 || len(late.let) > 0 {
		t.Errorf("it runs %d attempts, and has dropped %v", len(late.started), late.let)
	}
}

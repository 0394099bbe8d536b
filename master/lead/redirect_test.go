package lead

import (
	"testing"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// TestReaderOfAnEarlierLeader fails an attempt that may not know of a move. That explains missing blocks, but not a damaged piece.
func TestReaderOfAnEarlierLeader(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		w, _, stayer := leavingWorld(t)
		stayer.copied("")
		w.pass(TickInterval)
		w.lead()
		again := w.connect(&api.Hello{Id: "w2", Slots: 2, Epoch: stayer.epoch, Running: names(stayer.started)})
		again.started = stayer.started
		again.finish(1, &api.Error{Class: uint32(fault.FetchFailed), Damaged: damaged})
		if recorded := w.job("a").Stages[1].Failed > 0; recorded != damaged {
			t.Errorf("damaged: %t; the failure is recorded: %t", damaged, recorded)
		}
	}
}

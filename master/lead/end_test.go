package lead

import (
	"testing"

	"fletch/api"
	"fletch/master/state"
)

// TestSlotIsFreeDuringTheCommit starts the next task before the previous one's result is in the log.
func TestSlotIsFreeDuringTheCommit(t *testing.T) {
	w := newWorld(t)
	p := w.connect(&api.Hello{Id: "w1", Slots: 1})
	w.pass(lostAfter)
	w.submit("a", 3, state.Settings{})
	first := p.take(1)[0]
	p.say(&api.Heartbeat{Ended: []*api.AttemptEnded{{Attempt: first.GetAttempt(), Epoch: p.epoch, Result: resultOf(first.GetTask())}}})
	w.leader.Advance(w.now)
	if len(p.started) != 1 || p.started[0].GetTask().GetIndex() != 1 || w.job("a").Stages[0].Committed != 0 {
		t.Errorf("started %v, with %d tasks committed", p.started, w.job("a").Stages[0].Committed)
	}
}

package lead

import (
	"slices"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// ask requests a call that costs a second.
func (p *peer) ask(job string, id uint64) {
	request := &api.RateRequest{Id: id, Buckets: []uint64{1}, CostNanos: []int64{int64(time.Second)}}
	p.world.leader.Rates(p.world.now, p.connection, &api.RateRequests{Job: job, Requests: []*api.RateRequest{request}})
	p.world.settle()
}

// TestWithdrawnRequests checks that requests cost nothing if their worker, executor or job is gone.
func TestWithdrawnRequests(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	for _, id := range []string{"a", "b", "c"} {
		w.submit(id, 1, state.Settings{})
	}
	one.ask("a", 1)
	two.ask("a", 2)
	one.ask("b", 3)
	one.ask("c", 4)
	one.ask("unknown", 5)
	one.ask("a", 6)
	two.leave()
	two.ask("a", 7)
	w.leader.Rates(w.now, one.connection, &api.RateRequests{Job: "b", WithdrawAll: true})
	if _, err := w.machine.Apply(state.Cancel{Job: "c", Reason: "enough", At: w.now}); err != nil {
		t.Fatal(err)
	}
	if wake := w.leader.Advance(w.now); !wake.After(w.now) || wake.Sub(w.now) >= time.Second {
		t.Errorf("the next Advance is after %v", wake.Sub(w.now))
	}
	if w.pass(time.Second); !slices.Equal(one.granted, []uint64{1, 6}) {
		t.Errorf("%v are granted", one.granted)
	}
}

func TestPausesReachAllWorkers(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.submit("a", 1, state.Settings{})
	w.leader.Rates(w.now, one.connection, &api.RateRequests{Job: "a", Pauses: []*api.RatePause{{Bucket: 1, ForNanos: int64(3 * time.Second)}}})
	w.settle()
	w.pass(time.Second)
	later := w.connect(&api.Hello{Id: "w3", Slots: 1})
	if !slices.Equal(two.pauses, []time.Duration{3 * time.Second}) || !slices.Equal(later.pauses, []time.Duration{2 * time.Second}) {
		t.Errorf("a connected worker hears of %v, and one that connects later of %v", two.pauses, later.pauses)
	}
}

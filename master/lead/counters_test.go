package lead

import (
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/view"
	"fletch/master/state"
)

// TestCounters runs three tasks, of which one finishes, and ends the job in several ways.
func TestCounters(t *testing.T) {
	counted := func(start *api.StartOrder, n int64) *api.AttemptCounters {
		return &api.AttemptCounters{Attempt: start.GetAttempt(), Counters: map[string]int64{"n": n}}
	}
	for name, test := range map[string]struct {
		end  func(w *world, first, second *peer)
		want int64
	}{
		"an attempt fails": {want: 2 + 20 + 100, end: func(_ *world, first, _ *peer) {
			start := first.started[0]
			first.say(&api.Heartbeat{Ended: []*api.AttemptEnded{{
				Attempt: start.GetAttempt(), Epoch: first.epoch, Counted: counted(start, 20),
				Error: api.ErrorOf(fault.Permanentf("no")),
			}}})
		}},
		"the deadline passes": {want: 2 + 10 + 100, end: func(w *world, _, _ *peer) { w.pass(2 * time.Minute) }},
		"a worker is lost first": {want: 2 + 10, end: func(w *world, _, second *peer) {
			second.leave()
			w.pass(2 * time.Minute)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			first, second := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 1})
			w.submit("a", 3, state.Settings{Deadline: time.Minute, SingleAttempts: true})
			live := func() int64 { return view.Counters(w.job("a"), w.leader.Running("a"))["n"] }
			finishing := first.take(1)[0]
			first.say(&api.Heartbeat{Counted: []*api.AttemptCounters{
				counted(finishing, 1), counted(first.started[0], 10),
			}})
			second.say(&api.Heartbeat{Counted: []*api.AttemptCounters{
				counted(second.started[0], 100), counted(finishing, 1000), // which is not its own
			}})
			if n := live(); n != 1+10+100 {
				t.Errorf("the running attempts have counted %d", n)
			}

			result := resultOf(finishing.GetTask())
			result.Counters = map[string]int64{"n": 2}
			end := &api.AttemptEnded{Attempt: finishing.GetAttempt(), Epoch: first.epoch, Result: result}
			first.say(&api.Heartbeat{Ended: []*api.AttemptEnded{end}})
			proposed := live()
			w.settle()
			if n := live(); n != 2+10+100 || proposed != n {
				t.Errorf("the counter is %d before the commit, and %d after it", proposed, n)
			}

			test.end(w, first, second)
			w.settle()
			if j := view.Job(w.job("a"), nil, w.now); j.State != "failed" || j.Counters["n"] != test.want {
				t.Errorf("the job is %s with the counters %v, want %d", j.State, j.Counters, test.want)
			}
		})
	}
}

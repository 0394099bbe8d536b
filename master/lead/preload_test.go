package lead

import (
	"slices"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestPreload has the plugin opened on the workers that get the first tasks, except for the one that performs the steps.
func TestPreload(t *testing.T) {
	for _, test := range []struct {
		files int
		want  []string
	}{{1, nil}, {3, []string{"w2", "w3"}}, {9, []string{"w2", "w3", "w4"}}} {
		w := newWorld(t)
		w.perform = func(s *api.Step) *api.AttemptEnded {
			e := performed(s)
			e.Result.Step.Listing = api.ListingOf(plan.Listing{Splits: map[int][]plan.Split{0: make([]plan.Split, test.files)}})
			return e
		}
		for _, id := range []string{"w1", "w2", "w3", "w4"} {
			w.connect(&api.Hello{Id: id, Slots: 2})
		}
		w.pass(lostAfter)
		graph := graphOf("a")
		w.leader.Submit(w.now, state.Submit{ID: "a", Graph: graph}, func(_ []string, err error) {
			if err != nil {
				t.Error(err)
			}
		})
		w.settle()
		var preloading []string
		for _, p := range w.peers {
			if p.preloads {
				preloading = append(preloading, p.hello.GetId())
			}
			if p.preloads && len(p.started) == 0 {
				t.Errorf("%+v: %s gets no task", test, p.hello.GetId())
			}
		}
		if !slices.Equal(preloading, test.want) {
			t.Errorf("%+v: %q preload the job", test, preloading)
		}
		w.finishAll(w.peers...)
		w.wantSucceeded("a")
	}
}

// TestWidthOfConnector counts no more tasks than a connector allows at once.
func TestWidthOfConnector(t *testing.T) {
	w := newWorld(t)
	w.submit("a", 9, state.Settings{})
	j := *w.machine.Job("a")
	j.Stages = slices.Clone(j.Stages)
	j.Stages[0].Policy.Limits = []plan.Limit{{Attempts: 3}}
	if got := width(&j); got != 3 {
		t.Errorf("the width is %d, want 3", got)
	}
}

package lead

import (
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/internal/driver/control/view"
	"fletch/master/state"
)

// TestProgressOfCalls follows a stage with calls. Only calls that stay in flight without an answer are no progress.
func TestProgressOfCalls(t *testing.T) {
	w := newWorld(t)
	p := w.connect(&api.Hello{Id: "w1", Slots: 2})
	graph := &plan.Graph{Job: "a", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "Read", Source: &plan.Input{Patterns: []string{"in"}}},
		{ID: 1, Kind: plan.Exchange, Op: "Call", Inputs: []int{0}, Exchange: &plan.Shuffle{Partitions: 2}, Calls: &plan.Calls{Concurrency: 10}},
		{ID: 2, Kind: plan.Sink, Op: "Write", Inputs: []int{1}, Sink: &plan.Location{Path: "/out"}},
	}}
	if _, err := w.machine.Apply(planlog.New().Submit(state.Submit{ID: "a", Graph: graph, Splits: map[int][]plan.Split{0: make([]plan.Split, 1)}, At: w.now})); err != nil {
		t.Fatal(err)
	}
	w.settle()
	if busy := w.leader.Workers(w.now)[0].GetRunning(); busy != 1 {
		t.Errorf("%d slots are busy while one task reads", busy)
	}
	p.finish(1, nil)
	if busy := w.leader.Workers(w.now)[0].GetRunning(); busy != 0 || len(p.started) != 2 {
		t.Fatalf("%d slots are busy while %d tasks make calls", busy, len(p.started))
	}
	stalls := func(calls *api.CallCounts) string {
		beat := &api.Heartbeat{}
		for _, start := range p.started {
			beat.Progress = append(beat.Progress, &api.AttemptProgress{Attempt: start.GetAttempt(), Rows: 100, Calls: calls})
		}
		p.say(beat)
		w.pass(stalledAfter * 3 / 4)
		for _, e := range w.job("a").Events {
			if strings.HasPrefix(e.Text, "no progress") {
				return e.Text
			}
		}
		return ""
	}
	for _, calls := range []*api.CallCounts{{}, {}, {InFlight: 5}, {Done: 20, InFlight: 5}, {Done: 20}, {Done: 20}, {Done: 20, Reused: 4, Failed: 1, InFlight: 5}} {
		if text := stalls(calls); text != "" {
			t.Fatalf("with %v: %s", calls, text)
		}
	}
	running := w.leader.Running("a")
	if j := view.Job(w.job("a"), running, w.now); view.Done(&j) != 0.25 || j.Stages[1].Concurrency != 10 || j.Stages[1].Metrics.Calls.InFlight != 10 {
		t.Errorf("%v of the job is done: %+v", view.Done(&j), j.Stages[1])
	}
	if text := stalls(&api.CallCounts{Done: 20, Reused: 4, Failed: 1, InFlight: 5}); !strings.Contains(text, ": 10 calls in flight without an answer") {
		t.Errorf("the event is %q", text)
	}
	p.finish(1, nil)
	if calls := view.Job(w.job("a"), running, w.now).Stages[1].Metrics.Calls; calls.Done != 20 {
		t.Errorf("an attempt that has won still counts as running: %+v", calls)
	}
}

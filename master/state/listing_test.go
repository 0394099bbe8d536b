package state

import (
	"reflect"
	"testing"

	"fletch/engine/plan"
	"fletch/fault"
)

// TestReplanFences checks that nothing which was made from a lost plan is accepted afterwards.
func TestReplanFences(t *testing.T) {
	m := New()
	apply := func(c Command, refused bool) *Job {
		t.Helper()
		o, err := m.Apply(c)
		if (err != nil) != refused || refused && fault.ClassOf(err) != fault.Fenced {
			t.Fatalf("%T: %v", c, err)
		}
		return o.Job
	}
	splits := func(name string) []plan.Split {
		return []plan.Split{{Opaque: []string{name}}, {Opaque: []string{name}}}
	}
	g := &plan.Graph{Job: "a", Nodes: []plan.Node{
		{ID: 0, Op: "Read", Source: &plan.Input{}, Connector: &plan.Connector{Name: "in"}},
		{ID: 1, Op: "Write", Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: "/out"}},
	}}
	apply(Submit{ID: "a", Graph: g, Unlisted: true}, false)
	j := apply(Listed{Job: "a", Listing: plan.Listing{Splits: map[int][]plan.Split{0: splits("one")}}}, false)
	stale := j.PlanNext(j.Submitted)
	j = apply(Replan{Job: "a", Splits: splits("two")}, false)
	apply(stale, true)
	apply(j.PlanNext(j.Submitted), false)

	commit := func(task, stageAttempt int) Commit {
		return Commit{Attempt: AttemptID{Job: "a", Task: task, StageAttempt: stageAttempt}, Result: plan.Result{Parts: []plan.Part{{Sink: 1, Partition: task}}}}
	}
	apply(commit(0, 0), false)
	apply(Replan{Job: "a", Splits: splits("late")}, true)
	j = apply(Replan{Job: "a", Number: 1, Splits: splits("three")[:1]}, false)
	apply(commit(1, 0), true)
	if s := j.Stages[0]; s.Committed != 0 || s.Task(0).Split.Opaque[0] != "three" || len(s.Task(1).Split.Opaque) > 0 {
		t.Errorf("%d tasks are committed, and they read %v and %v", s.Committed, s.Task(0).Split, s.Task(1).Split)
	}
	apply(commit(0, 1), false)
	apply(commit(1, 1), false)
	apply(Publish{Job: "a"}, false)
	apply(Replan{Job: "a", Number: 2, Splits: splits("four")}, true)
}

// TestEndsUnlisted cancels a job that has no stages yet. A snapshot gives back the same job.
func TestEndsUnlisted(t *testing.T) {
	m := New()
	g := &plan.Graph{Job: "j", Nodes: []plan.Node{
		{ID: 0, Op: "Read", Source: &plan.Input{Patterns: []string{"/in"}}},
		{ID: 1, Op: "Write", Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: "/out"}},
	}}
	for _, c := range []Command{Submit{ID: "a", Graph: g, Unlisted: true}, Cancel{Job: "a"}} {
		if _, err := m.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	if loaded, err := Load(m.Job("a").Save()); err != nil || !reflect.DeepEqual(loaded, m.Job("a")) {
		t.Errorf("loaded %+v, %v, want %+v", loaded, err, m.Job("a"))
	}
}

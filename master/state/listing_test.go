package state

import (
	"reflect"
	"testing"

	"fletch/fault"
	"fletch/internal/base/plan"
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
	j := apply(Submit{ID: "a", Graph: g, Unlisted: true}, false)
	j = apply(Planner.Listed(j, plan.Listing{Splits: map[int][]plan.Split{0: splits("one")}}, j.Submitted), false)
	j = apply(Planner.Next(j, j.Submitted), false)
	lose := func(j *Job, splits []plan.Split) Command {
		return Planner.Replan(j, Fail{Attempt: AttemptID{Job: "a", Task: 1, StageAttempt: j.Stages[0].Task(1).StageAttempt, Number: uint64(j.Stages[0].Failed)}}, splits)
	}

	commit := func(task, stageAttempt int) Commit {
		return Commit{Attempt: AttemptID{Job: "a", Task: task, StageAttempt: stageAttempt}, Result: plan.Result{Parts: []plan.Part{{Sink: 1, Partition: task}}}}
	}
	apply(commit(0, 0), false)
	fewer := lose(j, splits("two")).(Fail)
	fewer.Replan.Splits = fewer.Replan.Splits[:1]
	if j = apply(fewer, false); j.Replans > 0 || j.Stages[0].Failed != 1 {
		t.Errorf("one split for two tasks: %d new plans, %d failures", j.Replans, j.Stages[0].Failed)
	}
	late := lose(j, splits("late"))
	j = apply(lose(j, splits("three")[:1]), false)
	apply(late, true)
	late = lose(j, splits("four"))
	apply(commit(1, 0), true)
	if s := j.Stages[0]; s.Committed != 0 || s.Task(0).Split.Opaque[0] != "three" || len(s.Task(1).Split.Opaque) > 0 {
		t.Errorf("%d tasks are committed, and they read %v and %v", s.Committed, s.Task(0).Split, s.Task(1).Split)
	}
	apply(commit(0, 1), false)
	apply(commit(1, 1), false)
	apply(Publish{Job: "a"}, false)
	apply(late, true)
}

// TestReplanRestartsReaders loses the plan of a source that is joined with files. The join must not keep what it has made from the old
// snapshot, and needs the blocks of the files again, which were lost after it had read them.
func TestReplanRestartsReaders(t *testing.T) {
	g, splits := parseGraph(t, "read 1\nshuffle 1 0\nread 1\nshuffle 1 2\njoin 1 3\nwrite 4")
	g.Nodes[0].Source, g.Nodes[0].Connector, splits[0] = &plan.Input{}, &plan.Connector{Name: "in"}, []plan.Split{{Opaque: []string{"old"}}}
	d := drive(t, g, splits)
	d.finish(0, 1, 2)
	d.apply(Lose{Worker: d.worker.Worker, Epoch: d.worker.Epoch})
	j := d.losePlan("new")
	for _, s := range j.Stages {
		if s.Committed > 0 {
			t.Errorf("stage %d does not run again", s.ID)
		}
	}
}

// TestListedTwice repeats the command, as a new leader may. The job keeps the splits that its tasks read.
func TestListedTwice(t *testing.T) {
	g, splits := parseGraph(t, "read 2\nwrite 0")
	d := drive(t, g, splits)
	if before := d.job(); d.apply(Listed{Job: "a", Splits: map[int][]plan.Split{0: splits[0][:1]}}).Job != before {
		t.Error("the second listing has changed the job")
	}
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

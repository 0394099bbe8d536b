package schedule

import (
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// addReads submits a job of 20 tasks, each of which reads a file of some size.
func addReads(t *testing.T, m *state.Machine, path string, bytes int64) {
	splits := make([]plan.Split, 20)
	for i := range splits {
		splits[i] = plan.Split{Files: []plan.FileRange{{Path: path, Length: bytes, Size: bytes, Stamp: " 1"}}, Bytes: bytes}
	}
	g := &plan.Graph{Job: "a", Nodes: addChain(nil)}
	planNext(t, m, mustApply(t, m, planlog.New().Submit(state.Submit{ID: "a", Graph: g, Splits: map[int][]plan.Split{0: splits}})))
}

func TestShortRemoteTasksStartAhead(t *testing.T) {
	const inSlots = "a0:w1 a1:old a2:w1 a3:w2"
	for name, c := range map[string]struct {
		path  string
		bytes int64
		want  string
	}{
		"store": {"s3://b/x", 1 << 20, inSlots + " a4:w1 a5:w2 a6:w1 a7:w2 a8:w1 a9:w1"},
		"disk":  {"/x", 1 << 20, inSlots},
		"large": {"s3://b/x", shortBytes + 1, inSlots},
	} {
		t.Run(name, func(t *testing.T) {
			m := state.New()
			addReads(t, m, c.path, c.bytes)
			wantStarts(t, Assign(m.Active(), []Worker{{ID: "w1", Slots: 2}, {ID: "w2", Slots: 1}, {ID: "old", Slots: 1, NoExtra: true}}, Args{Term: 1, Next: 1}), c.want)
		})
	}
}

// Once a task has finished, its time decides, not the size.
func TestLongTasksWaitForSlots(t *testing.T) {
	for took, want := range map[time.Duration]string{shortTime / 2: "a3:w1", 2 * shortTime: ""} {
		m, s, now := state.New(), New(), time.Unix(1000, 0)
		addReads(t, m, "s3://b/x", 1<<20)
		s.Put(Worker{ID: "w1", Slots: 1})
		first := s.Assign(m.Active(), Args{Term: 1, Next: 1, Now: now}).Starts[0].Attempt
		commit(t, m, first, now.Add(took))
		s.End(first)
		wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 10, Now: now.Add(took)}), want)
	}
}

// Attempts that were started ahead don't keep a new job from its fair share.
func TestAheadLeavesRoomForOtherJobs(t *testing.T) {
	m, s := state.New(), New()
	addReads(t, m, "s3://b/x", 1<<20)
	s.Put(Worker{ID: "w1", Slots: 2})
	first := s.Assign(m.Active(), Args{Term: 1, Next: 1})
	wantStarts(t, first, "a0:w1 a1:w1 a2:w1 a3:w1 a4:w1 a5:w1")
	addJob(t, m, "b", 9)
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 10}), "b0:w1")
	for _, start := range first.Starts[2:] {
		s.End(start.Attempt)
	}
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 20}), "")
}

// A job that has come second gets its fair share and no more, and all of these attempts are extra ones, which give way.
func TestNothingStartsAheadBesideAnotherJob(t *testing.T) {
	m, s := state.New(), New()
	addJob(t, m, "b", 2)
	s.Put(Worker{ID: "w1", Slots: 2})
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 1}), "b0:w1 b1:w1")
	addReads(t, m, "s3://b/x", 1<<20)
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 10}), "a0:w1")
}

// Small tasks may take long. Those that were started ahead then go to the workers that have room.
func TestRecall(t *testing.T) {
	m, s, now := state.New(), New(), time.Unix(1000, 0)
	addReads(t, m, "s3://b/x", 1<<20)
	s.Put(Worker{ID: "w1", Slots: 1})
	first := s.Assign(m.Active(), Args{Term: 1, Next: 1, Now: now})
	if wantStarts(t, first, "a0:w1 a1:w1 a2:w1"); !first.Wake.Equal(now.Add(recallTime)) {
		t.Errorf("the next decision is due at %v", first.Wake)
	}
	if d := s.Assign(m.Active(), Args{Term: 1, Next: 10, Now: first.Wake.Add(-1)}); len(d.Stops) > 0 {
		t.Errorf("%v are stopped too early", d.Stops)
	}
	stops := s.Assign(m.Active(), Args{Term: 1, Next: 10, Now: first.Wake}).Stops
	if len(stops) != 2 || stops[0].Attempt != first.Starts[1].Attempt || stops[1].Attempt != first.Starts[2].Attempt {
		t.Fatalf("%v are stopped", stops)
	}
	for _, stop := range stops {
		s.End(stop.Attempt)
	}
	s.Put(Worker{ID: "w2", Slots: 2})
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 10, Now: first.Wake}), "a1:w2 a2:w2")
}

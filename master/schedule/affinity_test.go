package schedule

import (
	"slices"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
	"fletch/master/state"
)

func TestWorkersKeepTheirTasksInALoop(t *testing.T) {
	g, err := plantest.Parse("state = read in | iterate\nlast = state | next\nstate | done\nlast | write out")
	if err != nil {
		t.Fatal(err)
	}
	m, s, args := state.New(), New(), Args{Term: 1}
	submit(t, m, "a", g.Nodes, 1, state.Settings{Partitions: 4, SingleAttempts: true})
	s.Put(Worker{ID: "w1", Slots: 1})
	s.Put(Worker{ID: "w2", Slots: 1})
	running := map[string]state.AttemptID{}
	assign := func(want string) {
		t.Helper()
		args.Next += 10
		d := s.Assign(m.Active(), args)
		wantStarts(t, d, want)
		for _, start := range d.Starts {
			running[start.Worker] = start.Attempt
		}
	}
	assign("a0:w1")
	for _, step := range []struct{ finishes, starts string }{
		{"w1", "a0:w1 a1:w2"}, {"w2", "a2:w2"}, {"w1", "a3:w1"}, {"w2", ""},
		{"w1", "a0:w1 a1:w2"}, {"w1", "a3:w1"}, {"w1", "a2:w1"}, // its own task first, but it does not stay idle
	} {
		id, result := running[step.finishes], plan.Result{}
		stage := m.Job("a").Stages[id.Stage]
		for k, out := range stage.Outputs {
			sizes := slices.Repeat([]int64{5 << 20}, stage.OutputPartitions[k])
			result.Shuffles = append(result.Shuffles, plan.ShuffleOutput{Exchange: out, Bytes: sizes})
		}
		if j := mustApply(t, m, state.Commit{Attempt: id, Result: result}); j.NextAction == state.ActionPlan {
			planNext(t, m, j)
		}
		s.End(id)
		assign(step.starts)
	}
}

package engine_test

import (
	"io"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
)

// graphTo returns the graph of a job that writes a dataset. The sink is its last node.
func graphTo[T any](t *testing.T, d engine.Dataset[T], to plan.Location) *plan.Graph {
	t.Helper()
	to.Path = "out"
	g, err := engine.Only(d, engine.Sink[T]{Op: "Write", Location: to, Open: func(*engine.Task, io.Writer) (engine.Writer, error) { return nil, io.EOF }}).Graph()
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// stagesOf plans a job that writes a dataset.
func stagesOf[T any](t *testing.T, d engine.Dataset[T], to plan.Location) []plan.Spec {
	t.Helper()
	g := graphTo(t, d, to)
	p, err := planner.DefaultRules().Plan(planner.Job{Graph: g})
	if err != nil {
		t.Fatal(err)
	}
	return p.Stages
}

// TestPositionsAfterAJoin checks that readers start over if a join that runs again may give its records other positions.
func TestPositionsAfterAJoin(t *testing.T) {
	pairs := engine.KeyBy(engine.Range(engine.NewJob("positions"), 0, 10), func(i int64) int64 { return i })
	joined := joinedKeys(pairs, pairs)
	for name, c := range map[string]struct {
		stages []plan.Spec
		want   bool
	}{
		"numbers":         {stagesOf(t, engine.Enumerate(joined), plan.Location{}), true},
		"sorted numbers":  {stagesOf(t, engine.Enumerate(engine.SortBy(joined, engine.Asc(func(i int64) int64 { return i % 2 }))), plan.Location{}), true},
		"files":           {stagesOf(t, joined, plan.Location{Files: 2}), true},
		"after a shuffle": {stagesOf(t, engine.Enumerate(engine.Shuffle(joined, 1)), plan.Location{Files: 2}), false},
	} {
		if got := slices.ContainsFunc(c.stages, func(s plan.Spec) bool { return s.OrderDependent && !s.Sampled }); got != c.want {
			t.Errorf("%s: order-dependent is %v", name, got)
		}
	}
}

func TestSortSamplesAllNumbers(t *testing.T) {
	numbers := engine.Keys(engine.Enumerate(engine.Shuffle(engine.Range(engine.NewJob("sample"), 0, 1e10), 1)))
	for _, s := range stagesOf(t, engine.SortBy(numbers, engine.Desc(func(i int64) int64 { return i })), plan.Location{}) {
		if s.Rule.Kind == plan.SpacedPartitions {
			t.Errorf("stage %d samples %d of %d partitions", s.ID, s.Rule.Tasks, s.Partitions)
		}
	}
}

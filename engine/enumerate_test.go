package engine

import (
	"io"
	"slices"
	"testing"

	"fletch/internal/plan"
	"fletch/internal/planner"
	"fletch/internal/planner/current"
)

// stagesOf plans a job that writes a dataset.
func stagesOf[T any](t *testing.T, d Dataset[T], to plan.Location) []plan.Spec {
	t.Helper()
	to.Path = "out"
	g, err := Only(d, Sink[T]{Op: "Write", Location: to, Open: func(*Task, io.Writer) (Writer, error) { return nil, io.EOF }}).Graph()
	if err != nil {
		t.Fatal(err)
	}
	p, err := current.For(g, current.Rules()).Plan(planner.Job{Graph: g})
	if err != nil {
		t.Fatal(err)
	}
	return p.Stages
}

// StagesOf is for the tests outside the package.
var StagesOf = stagesOf[int64]

// TestPositionsAfterAJoin checks that readers start over if a join that runs again may give its records other positions.
func TestPositionsAfterAJoin(t *testing.T) {
	pairs := KeyBy(Range(NewJob("positions"), 0, 10), func(i int64) int64 { return i })
	joined := Keys(Join(pairs, pairs))
	for name, c := range map[string]struct {
		stages []plan.Spec
		want   bool
	}{
		"numbers":         {stagesOf(t, Enumerate(joined), plan.Location{}), true},
		"sorted numbers":  {stagesOf(t, Enumerate(SortBy(joined, Asc(func(i int64) int64 { return i % 2 }))), plan.Location{}), true},
		"files":           {stagesOf(t, joined, plan.Location{Files: 2}), true},
		"after a shuffle": {stagesOf(t, Enumerate(Shuffle(joined, 1)), plan.Location{Files: 2}), false},
	} {
		if got := slices.ContainsFunc(c.stages, func(s plan.Spec) bool { return s.OrderDependent && !s.Sampled }); got != c.want {
			t.Errorf("%s: order-dependent is %v", name, got)
		}
	}
}

func TestSortSamplesAllNumbers(t *testing.T) {
	numbers := Keys(Enumerate(Shuffle(Range(NewJob("sample"), 0, 1e10), 1)))
	for _, s := range stagesOf(t, SortBy(numbers, Desc(func(i int64) int64 { return i })), plan.Location{}) {
		if s.Rule.Kind == plan.SpacedPartitions {
			t.Errorf("stage %d samples %d of %d partitions", s.ID, s.Rule.Tasks, s.Partitions)
		}
	}
}

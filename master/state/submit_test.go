package state

import (
	"slices"
	"testing"

	"fletch/internal/plan"
)

// TestLookups submits a join whose result a sink takes. Masters before version 1.2 always shuffle both inputs there, so a command that they
// know must give the same stages as before.
func TestLookups(t *testing.T) {
	for _, lookups := range []bool{false, true} {
		g, splits := parseGraph(t, "read 3\nshuffle 0 0\nread 1\nshuffle 0 2\nlookup 1 3\nwrite 4")
		o, err := New().Apply(Submit{ID: "a", Graph: g, Splits: splits, Legacy: true, Lookups: lookups})
		if err != nil {
			t.Fatal(err)
		}
		variants := 0
		for _, s := range o.Job.Stages {
			if slices.ContainsFunc(s.Outputs, func(out int) bool { return g.Nodes[out].Kind == plan.Sink }) {
				variants++
			}
		}
		if want := map[bool]int{false: 1, true: 2}[lookups]; variants != want {
			t.Errorf("lookups %v: the join has %d variants, want %d", lookups, variants, want)
		}
	}
}

// TestOnlyTasksThatFilterReadTheSide writes a small input of the largest size that filters, and one that is too large.
func TestOnlyTasksThatFilterReadTheSide(t *testing.T) {
	for bytes, want := range map[int64]bool{12: true, 13: false} {
		g, splits := parseGraph(t, "read 1\nshuffle 1 0\nread 3\nshuffle 1 2\nsemi 1 3\nwrite 4")
		m := New()
		apply := func(c Command) *Job {
			o, err := m.Apply(c)
			if err != nil {
				t.Fatal(err)
			}
			return o.Job
		}
		j := apply(nextPlan(t, apply(Submit{ID: "a", Graph: g, Splits: splits, Legacy: true, Lookups: true})))
		small := AttemptID{Job: "a"}
		next := nextPlan(t, apply(Commit{Attempt: small, Result: fittingResult(j, small, []int64{bytes})}))
		mixed := Plan{Job: "a", Tasks: slices.Clone(next.Tasks)}
		mixed.Tasks[1].FiltersJoin = !want
		if _, err := m.Apply(mixed); err == nil {
			t.Errorf("%d bytes: a plan was accepted in which only some tasks filter", bytes)
		}
		j = apply(next)
		if filters, reads := j.Stages[1].Task(2).FiltersJoin, len(j.Producers(1)) > 0; filters != want || reads != want {
			t.Errorf("%d bytes: the tasks filter %v and read the side %v, want %v", bytes, filters, reads, want)
		}
	}
}

package state

import (
	"testing"
)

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
		j := apply(nextPlan(t, apply(Planner.Submit(Submit{ID: "a", Graph: g, Splits: splits}))))
		small := AttemptID{Job: "a"}
		next := nextPlan(t, apply(Commit{Attempt: small, Result: fittingResult(j, small, []int64{bytes})}))
		j = apply(next)
		if filters, reads := j.Stages[1].Task(2).FiltersJoin, len(j.Producers(1)) > 0; filters != want || reads != want {
			t.Errorf("%d bytes: the tasks filter %v and read the side %v, want %v", bytes, filters, reads, want)
		}
	}
}

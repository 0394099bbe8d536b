package planner

import (
	"slices"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// With few keys, any number of partitions may be empty.
func TestFewPartsWithEmptyPartitions(t *testing.T) {
	g, err := plantest.Parse("read in | shuffle hash | write out")
	if err != nil {
		t.Fatal(err)
	}
	facts := plan.Facts{Splits: map[int][]plan.Split{0: oneFile(100 << 20)}, Slots: 64}
	p, err := scaled.Plan(Job{Graph: g, Facts: facts})
	if err != nil {
		t.Fatal(err)
	}
	last := &p.Stages[len(p.Stages)-1]
	for filled := 1; filled <= last.Partitions; filled++ {
		bytes := make([]int64, last.Partitions)
		for i := range filled {
			bytes[i] = int64(100 << 20 / filled)
		}
		if tasks := coalescedShares(last, p.Stages, bytes, &facts); len(tasks) != min(filled, 16) {
			t.Errorf("%d partitions with records make %d parts", filled, len(tasks))
		}
	}
}

// Quarantined records are found by their task, and requests are numbered by it.
func TestPassesHaveOneRule(t *testing.T) {
	const twoPasses = "a = read in | shuffle hash\nb = a | shuffle combine\na | Map with b | write out\na | shuffle hash 4 | write answers"
	const shuffle, requests = 1, 5 // nodes
	for _, c := range []struct{ quarantines, calls bool }{{}, {quarantines: true}, {calls: true}} {
		j := jobOf(t, twoPasses)
		j.Quarantines = c.quarantines
		if c.calls {
			j.Graph.Nodes[requests].Calls = &plan.Calls{Concurrency: 16}
		}
		p, err := scaled.Plan(j)
		if err != nil {
			t.Fatal(err)
		}
		passes := slices.DeleteFunc(p.Stages, func(s plan.Spec) bool { return s.Root != shuffle })
		if len(passes) != 2 {
			t.Fatalf("%+v: the shuffle is read in %d passes", c, len(passes))
		}
		if first, second := passes[0].Rule, passes[1].Rule; first != second {
			t.Errorf("%+v: the passes have the rules %+v and %+v", c, first, second)
		}
	}
}

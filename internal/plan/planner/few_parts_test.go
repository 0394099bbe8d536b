package planner

import (
	"slices"
	"testing"

	"fletch/internal/plan"
	"fletch/internal/plan/plantest"
)

// With few keys, any number of partitions may be empty.
func TestFewPartsWithEmptyPartitions(t *testing.T) {
	g, err := plantest.Parse("read in | shuffle hash | write out")
	if err != nil {
		t.Fatal(err)
	}
	g.PlanVersion = plan.Version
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

// A leader of 1.9 may divide a later pass, and drops what it does not know of the rule. Quarantined records are found by their task, so
// that must not change the tasks.
func TestPassesNeedNoNewRule(t *testing.T) {
	const twoPasses = "a = read in | shuffle hash\nb = a | shuffle combine\na | Map with b | write out"
	for _, quarantines := range []bool{false, true} {
		j := jobOf(t, twoPasses, plan.Version)
		j.Quarantines = quarantines
		p, err := scaled.Plan(j)
		if err != nil {
			t.Fatal(err)
		}
		passes := slices.DeleteFunc(p.Stages, func(s plan.Spec) bool { return s.Root != 1 })
		if len(passes) != 2 {
			t.Fatalf("the shuffle is read in %d passes", len(passes))
		}
		for _, s := range passes {
			if s.Rule.Exact == quarantines || (s.Rule.FewRuns == 0) != quarantines {
				t.Errorf("quarantine: %t: pass %d has the rule %+v", quarantines, s.Pass, s.Rule)
			}
		}
	}
}

package planner

import (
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

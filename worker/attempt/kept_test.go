package attempt

import (
	"testing"

	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

type keptMemory struct{ *budget.Common }

func TestWhenKeptMemoryIsReleased(t *testing.T) {
	const inLoop, beside, downstream = 0, 1, 3
	stages := []plan.Stage{{Loop: 5}, {}, {Parents: []int{inLoop}}, {Parents: []int{beside, 2}}}
	for name, c := range map[string]struct {
		event func(*Job)
		left  int64
	}{
		"another round":      {func(j *Job) { j.leaveLoop(j.joinLoop(&stages[inLoop])) }, 100},
		"an unrelated stage": {func(j *Job) { j.joinLoop(&stages[beside]) }, 100},
		"a stage downstream": {func(j *Job) { j.joinLoop(&stages[downstream]) }, 0},
		"enough memory":      {func(j *Job) { j.SetPoolLimit(900) }, 100},
		"too little memory":  {func(j *Job) { j.SetPoolLimit(500) }, 0},
	} {
		j := &Job{Stages: stages, Pool: budget.NewPool(1000, 1, 1)}
		kept := j.joinLoop(&stages[inLoop])
		memory := exec.StateOf[keptMemory](&kept.state)
		memory.Common = j.Pool.NewCache()
		memory.Take(100)
		c.event(j)
		inUse := j.Pool.Used()
		if j.leaveLoop(kept); inUse != 100 || j.Pool.Used() != c.left {
			t.Errorf("%s: %d bytes during the attempt, and %d after it", name, inUse, j.Pool.Used())
		}
	}
}

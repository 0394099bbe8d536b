package attempt

import (
	"math"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/plan"
)

// readSlices is by how many slices a boundary may move if reading is most of the work. Each task that shares a row group repeats a part of
// that work. A stage has two slices for each slot, so half of the slots stay busy at least.
const readSlices = 4

// realignBytes returns exec.Task.RealignBytes for a source. It does not depend on the stage, as all passes over the source must agree.
func (j *Job) realignBytes(source int, sliceBytes int64) int64 {
	isFunction := func(op *exec.Operator) bool { return op.Kind == plan.Narrow && slices.Contains(op.Inputs, source) }
	switch {
	case j.Graph != nil && j.Graph.SplitBytes > 0:
		return 0
	case sliceBytes == 0:
		return math.MaxInt64
	case slices.ContainsFunc(j.Program, isFunction): // it may be slow, so each task needs rows
		return sliceBytes
	}
	return plan.MulCapped(readSlices, sliceBytes)
}

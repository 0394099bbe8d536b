package attempt

import (
	"math"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// readSlices is by how many slices a boundary may move if reading is most of the work. Each task that shares a row group repeats a part of
// that work. A stage has two slices for each slot, so half of the slots stay busy at least.
const readSlices = 4

// realignBytes returns exec.Task.RealignBytes for a source. It does not depend on the stage, as all passes over the source must agree.
func (j *Job) realignBytes(source int, sliceBytes int64) int64 {
	isFunction := func(op *exec.Operator) bool { return op.Kind == plan.Narrow && slices.Contains(op.Inputs, source) }
	switch {
	case j.feedsSort(source):
		return 0
	case j.Graph.SplitBytes > 0:
		return j.Graph.SplitBytes
	case sliceBytes == 0:
		return math.MaxInt64
	case slices.ContainsFunc(j.Program, isFunction): // it may be slow, so each task needs rows
		return sliceBytes
	}
	return plan.MulCapped(readSlices, sliceBytes)
}

// feedsSort reports whether the tasks of a source may write the exchange of a sort. That spreads equal keys by their split, so the parts
// of its output would depend on the slots.
func (j *Job) feedsSort(source int) bool {
	inStage := make([]bool, len(j.Program))
	inStage[source] = true
	fed := func(node int) bool {
		return slices.ContainsFunc(j.Program[node].Inputs, func(input int) bool { return inStage[input] })
	}
	for node := source + 1; node < len(j.Program); node++ {
		switch op := j.Program[node]; {
		case op.Kind == plan.Join: // a lookup bypasses the exchanges before it
			inStage[node] = slices.ContainsFunc(op.Inputs, fed)
		case op.Exchange == nil:
			inStage[node] = fed(node)
		case op.Exchange.Partitioning == plan.ByRange && !op.Keeps() && fed(node):
			return true
		}
	}
	return false
}

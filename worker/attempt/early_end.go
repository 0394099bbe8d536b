package attempt

import (
	"fmt"
	"slices"
	"sync"

	"fletch/engine/exec"
	"fletch/internal/plan"
)

// A run that a Limit ends early has passed on records whose checksum it has not reached, so it verifies that file. A
// Limit takes its records in the order of the tasks, and therefore none from the tasks after one that has ended early.
// Those skip the verification. An input of many files then costs about one file in each process.

// earlyEnds holds the first task of each stage that has ended early in this process.
type earlyEnds struct {
	mu    sync.Mutex
	first map[string]int // by the stage, its round and its outputs
}

// add notes a task, and reports whether no earlier one is known.
func (e *earlyEnds) add(stage string, task int) (isFirst bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if first, ok := e.first[stage]; ok && first < task {
		return false
	}
	if e.first == nil {
		e.first = map[string]int{}
	}
	e.first[stage] = task
	return true
}

// unverified returns the files whose records may be in the result, although their checksums were not read. src has
// been passed through the stage, and is still open.
func (r *run) unverified(stage *plan.Stage, src exec.Source) []plan.FileRange {
	t, split := r.task, r.spec.Task.Split
	if t.LastBatchRows == 0 || split == nil || r.job.Program[stage.Root].Verify == nil {
		return nil
	}
	if t.Sampled || t.Search != nil || r.found.damage != nil { // an inspection has verified all files
		return nil
	}
	isFirst := r.job.earlyEnds.add(fmt.Sprint(stage.ID, r.orders.Round, stage.Outputs), r.spec.Task.Index)
	if !isFirst && t.MaxFailed == 0 { // otherwise the earlier task may quarantine its file
		return nil
	}
	placed, ok := src.(exec.Placed)
	if !ok {
		return split.Files
	}
	path, _ := placed.Place(t.LastBatchRows - 1)
	i := slices.IndexFunc(split.Files, func(f plan.FileRange) bool { return f.Path == path })
	if i < 0 {
		return split.Files
	}
	file := split.Files[i]
	file.StoppedBy = r.spec.Progress.FileBytes.Load()
	return []plan.FileRange{file}
}

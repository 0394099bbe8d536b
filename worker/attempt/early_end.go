package attempt

import (
	"fmt"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// A run that a Limit ends early has passed on records whose checksum it has not reached, so it verifies that file. A
// Limit takes its records in the order of the tasks, and therefore none from the tasks after one that has ended early.
// Those skip the verification. An input of many files then costs about one file in each process.

// earlyEnd is a task that has ended early, and verifies its file.
type earlyEnd struct {
	stage string // with its round and its outputs
	task  int
}

// unverified returns the files whose records may be in the result, although their checksums were not read. src has
// been passed through the stage, and is still open.
func (r *run) unverified(stage *plan.Stage, src exec.Source) []plan.FileRange {
	t, split := r.task, r.spec.Task.Split
	endedInFile := t.LastBatchRows > 0 && split != nil && r.job.Program[stage.Root].Verify != nil
	counts := !t.Sampled && t.Search == nil
	if !endedInFile || !counts || r.found.damage != nil { // an inspection has verified all files
		return nil
	}
	if t.MaxFailed == 0 { // otherwise an earlier task may quarantine its file
		own := earlyEnd{fmt.Sprint(stage.ID, r.orders.Round, stage.Outputs), r.spec.Task.Index}
		for key := range r.job.earlyEnds.Range {
			if other := key.(earlyEnd); other.stage == own.stage && other.task < own.task {
				return nil
			}
		}
		r.job.earlyEnds.Store(own, true)
	}
	var path string
	if placed, ok := src.(exec.Placed); ok {
		path, _ = placed.Place(t.LastBatchRows - 1)
	}
	i := slices.IndexFunc(split.Files, func(f plan.FileRange) bool { return f.Path == path })
	if i < 0 {
		return split.Files
	}
	file := split.Files[i]
	file.StoppedBy = r.spec.Progress.FileBytes.Load()
	return []plan.FileRange{file}
}

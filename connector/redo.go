package connector

import (
	"context"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Redo describes the records that a job with --redo or --rebuild replaces.
//
// A sink with CheckRedo stores Change.Run with each record. Its CommitWith removes the earlier records in the same
// atomic action, but keeps the stored values. It fails if some of the run's Records were deleted, and would return.
type Redo struct {
	// All says that it replaces all records of the destination. Otherwise it replaces those of Run.
	All bool
	// ErasesOthers says that the user gives up the records that no run has written (--adopt). Otherwise the sink must
	// refuse to remove or overwrite them.
	ErasesOthers bool
	// Run is Change.Run.
	Run string
	// Records is how many the run has written. It is zero if the destination lacks the run. With All, it counts those
	// of all runs, so a destination that has more has records of other programs.
	Records int64
	// Later are the runs that began after this one. A sink that upserts keeps their records.
	Later []string
}

// stepsFor returns a sink's steps for the commit of a run.
func (s *Sink[T, R]) stepsFor(steps exec.Connector, c plan.RunCommit) *exec.Connector {
	run := plan.RunTag(c.Job, c.Run)
	var redo *Redo
	if r := c.Removal; r != nil && s.CheckRedo != nil {
		redo = &Redo{All: r.All, ErasesOthers: r.ErasesOthers, Run: run, Records: r.Rows, Later: r.Later}
		steps.CheckRemoval = func(ctx context.Context, id string, texts []string) error {
			receipts, err := decodeReceipts[R](texts)
			if err != nil {
				return err
			}
			return s.CheckRedo(ctx, id, receipts, *redo)
		}
	}
	steps.Swap = func(ctx context.Context, id string, texts []string, key string, old, next []byte) error {
		return s.change(ctx, id, texts, Change{Key: key, Old: old, New: next, Run: run, Redo: redo})
	}
	return &steps
}

package rerun

import (
	"cmp"
	"errors"

	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// Configure puts the user's settings of a run into a graph, whose Run is nil or the try that Run has chosen. run.Dir is
// --checkpoints.
func Configure(g *plan.Graph, run plan.RunSpec, overwrite bool) (err error) {
	if try := g.Run; try != nil {
		run.TimesDir = try.TimesDir
		run.Backdated = try.Backdated
		run.Finishes = try.Finishes
	}
	g.Run = &run
	if run.Finishes && (run.Redo || run.Rebuild) { // the flag of a repair gives up rows, and says nothing about other runs
		g.Adopt = false
	}
	if overwrite || run.Redo && !run.Finishes {
		g.ReplaceOutputs()
	}
	if dir := cmp.Or(run.Dir, g.DefaultCheckpoints()); dir != "" {
		run.Dir, err = pathname.AbsoluteDirectory(dir)
	}
	return err
}

// ResumesCheckpoints reports whether a configured job uses the checkpoints of earlier tries.
func ResumesCheckpoints(g *plan.Graph) bool {
	return g.Run.Resume || g.HasCheckpoints() && (g.Run.ID != "" || g.Run.Finishes)
}

// CheckRepair returns an error if the flags of a repair are wrong for any job, so that a command need not build one.
func CheckRepair(runID string, redo, rebuild bool) error {
	switch {
	case redo && rebuild:
		return errors.New("--redo replaces the rows of one run, and --rebuild those of all: choose one of them")
	case redo && runID == "":
		return errors.New("--redo needs the name of a run (--id, or FLETCH_RUN_ID): fletch runs list shows the names")
	case rebuild && runID == "":
		return errors.New("--rebuild needs a new name for its run (--id, or FLETCH_RUN_ID)")
	}
	return nil
}

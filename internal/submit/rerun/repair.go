package rerun

import "errors"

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

// Package rerun makes the jobs that one command needs. Usually that is one. But the list step may find that the job has to wait for another one,
// be made with the time of an earlier try, or finish an earlier run first. Package local and the clients of a cluster share this loop.
package rerun

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/plan"
)

// Try says how to make a job.
type Try struct {
	Submitted int64 // as in plan.Graph; zero is the command's own time
	Finishes  bool  // as in plan.RunSpec
}

// Command calls job until the command's own job has ended, and returns its error. If a Try finishes an earlier run, job must wait for its end,
// and return an error of the class fault.Permanent if it has failed.
// waiting is called when there is a new job to wait for.
func Command(ctx context.Context, job func(Try) error, waiting func(*plan.BusyError)) error {
	var t Try
	var awaited string
	var refused bool // a job has failed to finish an earlier run
	pauses := backoff.Backoff{First: 100 * time.Millisecond, Max: 5 * time.Second}
	for {
		err := job(t)
		resume, _ := errors.AsType[*plan.ResumeError](err)
		busy, _ := errors.AsType[*plan.BusyError](err)
		switch {
		case resume != nil && resume.Submitted != t.Submitted:
			t.Submitted = resume.Submitted
		case busy != nil:
			if busy.Job != awaited {
				awaited = busy.Job
				waiting(busy)
			}
			if t = (Try{}); pauses.Wait(ctx) != nil {
				return fault.WithClass(fault.Cancelled, context.Cause(ctx))
			}
		case errors.As(err, new(*plan.UnfinishedError)) && !t.Finishes:
			t.Finishes = true // it keeps the time, because that may have led to the other run's record
		case !t.Finishes:
			return err
		case err != nil && !refused && fault.ClassOf(err) == fault.Permanent: // it may have found that an output has to be computed again
			t, refused = Try{}, true
		case err != nil:
			return fmt.Errorf("finish the commit of an earlier run: %w", err)
		default:
			t = Try{}
		}
	}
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

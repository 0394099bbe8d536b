// Package rerun makes the jobs that one command needs. Usually that is one. But the list step may find that the job has
// to wait for another one, be made with the time of an earlier try, or finish an earlier run first. Package local and
// the clients of a cluster share this code.
package rerun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/plan"
)

// Job is a job that can be made again with another time. Its methods are those of engine.Job.
type Job[J any] interface {
	UsesTime() bool
	Submission() (*plan.Graph, error)
	At(submitted time.Time) (J, error)
	Match(submitted *plan.Graph) error
}

// Command has the settings of a command that decide which jobs it needs.
type Command struct {
	// RunID and Checkpoints are the user's --id and --checkpoints. They may be empty.
	RunID, Checkpoints string
	// Inspects says that the command only looks after earlier runs. It neither waits for them nor finishes them.
	Inspects bool
	// Waiting is told when there is a new job to wait for. It may be nil.
	Waiting func(reason string)
}

// Run calls do until the command's own job has ended, and returns its error. For a plain job, that is one call. try has
// the settings that Run chooses: see Configure. If try.Finishes is set, do must wait for the end of the job, and return
// an error of the class fault.Permanent if it has failed.
func Run[J Job[J]](ctx context.Context, c Command, job J, do func(job J, try plan.RunSpec) error) (err error) {
	var timesDir string
	if (c.RunID != "" || c.Inspects) && job.UsesTime() {
		job, timesDir, err = findTimesDir(job, c.Checkpoints)
		switch {
		case err != nil && ctx.Err() != nil:
			return fault.WithClass(fault.Cancelled, context.Cause(ctx))
		case c.Inspects && fault.IsStop(err): // then no run has stored its time
		case err != nil:
			return err
		}
	}
	var own *plan.Graph // with the command's time, once the job has had another one
	return c.repeat(ctx, func(t try) (err error) {
		if t.submitted != 0 && own == nil {
			own, err = job.Submission()
		}
		timed := job
		if own != nil {
			timed, err = job.At(time.Unix(0, cmp.Or(t.submitted, own.Submitted)))
		}
		if err != nil {
			return err
		}
		return do(timed, plan.RunSpec{TimesDir: timesDir, Backdated: t.submitted != 0, Finishes: t.finishes})
	})
}

// try says how to make a job.
type try struct {
	submitted int64 // as in plan.Graph; zero is the command's own time
	finishes  bool  // as in plan.RunSpec
}

// repeat chooses each try by the error of the one before it.
func (c Command) repeat(ctx context.Context, do func(try) error) error {
	var t try
	var awaited string
	var refused bool // a job has failed to finish an earlier run
	pauses := backoff.Backoff{First: 100 * time.Millisecond, Max: 5 * time.Second}
	for {
		err := do(t)
		resume, _ := errors.AsType[*plan.ResumeError](err)
		busy, _ := errors.AsType[*plan.BusyError](err)
		switch {
		case resume != nil && resume.Submitted != t.submitted:
			t.submitted = resume.Submitted
		case c.Inspects:
			return err
		case busy != nil:
			if busy.Job != awaited && c.Waiting != nil {
				awaited = busy.Job
				c.Waiting(busy.Error())
			}
			if pauses.Wait(ctx) != nil {
				return fault.WithClass(fault.Cancelled, context.Cause(ctx))
			}
			t = try{}
		case errors.As(err, new(*plan.UnfinishedError)) && !t.finishes:
			t.finishes = true // it keeps the time, because that may have led to the other run's record
		case !t.finishes:
			return err
		case err == nil:
			t = try{}
		case !refused && fault.ClassOf(err) == fault.Permanent: // an output may have to be computed again
			t = try{}
			refused = true
		default:
			return fmt.Errorf("finish the commit of an earlier run: %w", err)
		}
	}
}

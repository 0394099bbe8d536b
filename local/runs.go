package local

import (
	"context"
	"errors"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/steps"
	"fletch/internal/driver/control/planlog"
	"fletch/report"
)

// Runs describes the runs of a job from its outputs, and the input that is not yet read. With config.RunID, it
// describes only that run, if there is one, with its inputs and files. It changes nothing, and may be called while the
// job is running. An output that can't be read is no error, but is in the result's Errors.
//
// An unnamed run is listed under its time. Outputs that are named after the job's time are found only with a RunID.
func Runs(ctx context.Context, job *engine.Job, config Config) (out report.Runs, err error) {
	err = withSteps(ctx, job, config, func(s *steps.Job) (err error) {
		out, err = s.Runs(ctx)
		return err
	})
	return out, err
}

// FindRuns is like Runs, but describes the runs that have read or written a file, each with only that file. file is a
// path or a URL. It may have moved, or be gone.
func FindRuns(ctx context.Context, job *engine.Job, config Config, file string) (out report.Runs, err error) {
	config.RunID = ""
	err = withSteps(ctx, job, config, func(s *steps.Job) (err error) {
		out, err = s.Find(ctx, file)
		return err
	})
	return out, err
}

// Abandon gives up the unfinished run config.RunID, so that it no longer holds up later runs. The run may have been one
// on a cluster. Without a RunID, it removes what unknown runs have left. confirm is asked before anything is removed
// that can't be computed again. If it is nil or returns false, nothing changes, and the result is an error.
//
// What is staged in an unreachable output stays until a later run reaches it, or the run is abandoned again. If the
// table that holds the run record is gone, nothing is left to abandon: remove it from the job, and redo the runs that
// the other outputs lack.
func Abandon(
	ctx context.Context, job *engine.Job, config Config, confirm func(question string) bool,
) (out report.Abandoned, err error) {
	err = withSteps(ctx, job, config, func(s *steps.Job) (err error) {
		out, err = s.Abandon(ctx, confirm)
		return err
	})
	if busy, ok := errors.AsType[*plan.BusyError](err); ok {
		const advice = "stop that job first, or cancel it (fletch job cancel %s)"
		err = fault.Permanentf("%w: "+advice, err, busy.Job)
	}
	return out, err
}

// withSteps prepares a job as a try does, without listing it. If use asks for the time of an earlier try, it is called
// again with a job that has this time.
func withSteps(ctx context.Context, job *engine.Job, config Config, use func(*steps.Job) error) error {
	// The caller may pass the settings of a run. Those that choose its input or its commits don't apply.
	config.Redo, config.Rebuild, config.Recompute, config.Resume = false, false, false, false
	config.Adopt, config.Reread, config.MaxNewFiles, config.MaxNewBytes = false, false, 0, 0
	config, err := config.withDefaults()
	if err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	config.inspects = true
	return eachTry(ctx, job, config, func(p *prepared) error {
		if err := p.describeIdle(); err != nil {
			return err
		}
		p.openSteps()
		return use(p.steps)
	})
}

// describeIdle is describe for a job that runs no tasks.
func (p *prepared) describeIdle() (err error) {
	if p.graph, err = p.job.Submission(); err != nil {
		return err
	}
	if err := p.configure(); err != nil {
		return err
	}
	p.graph.Run.Code = codeVersion()
	if p.graph.Run.Dir != "" { // it needs no temporary checkpoints
		if err := p.configureCheckpoints(); err != nil {
			return err
		}
	}
	unnamed := *p.graph // its --id may be the time of an unnamed run, whose outputs need not be able to store a name
	unnamed.Run = new(*unnamed.Run)
	unnamed.Run.ID = ""
	return planlog.New().Check(&unnamed)
}

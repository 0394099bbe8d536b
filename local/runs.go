package local

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/commit/rerun"
	"fletch/internal/commit/steps"
	"fletch/internal/plan"
	"fletch/report"
)

// Abandon gives up the unfinished run config.RunID, so that it no longer holds up later runs. The run may have been one
// on a cluster. Without a RunID, it removes what unknown runs have left. confirm is asked before anything is removed
// that can't be computed again. If it is nil or returns false, nothing changes, and the result is an error.
func Abandon(
	ctx context.Context, job *engine.Job, config Config, confirm func(question string) bool,
) (out report.Abandoned, err error) {
	err = withSteps(job, config, func(s *steps.Job) (err error) {
		out, err = s.Abandon(ctx, confirm)
		return err
	})
	if busy, ok := errors.AsType[*plan.BusyError](err); ok {
		const advice = "stop that job first, or cancel it (fletch job cancel %s)"
		err = fault.WithClass(fault.Permanent, fmt.Errorf("%w: "+advice, err, busy.Job))
	}
	return out, err
}

// withSteps prepares a job as a try does, without listing it. If use asks for the time of an earlier try, it is called
// again with a job that has this time.
func withSteps(job *engine.Job, config Config, use func(*steps.Job) error) error {
	config, err := config.withDefaults()
	if err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	job, timesDir, err := findTimesDir(job, config)
	for try := (rerun.Try{}); err == nil; {
		p := &prepared{config: config, job: job, id: report.NewID(job.Name()), try: try, timesDir: timesDir, idle: true}
		if err = p.describe(); err == nil {
			p.openSteps()
			err = use(p.steps)
		}
		p.close()
		resume, _ := errors.AsType[*plan.ResumeError](err)
		if resume == nil || resume.Submitted == try.Submitted {
			break
		}
		try.Submitted, config.recordDir = resume.Submitted, p.recordDir()
		job, err = job.At(time.Unix(0, try.Submitted))
	}
	return err
}

package local

import (
	"cmp"
	"time"

	"fletch/engine"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/driver/rerun"
)

// findTimesDir returns the plan.RunSpec.TimesDir of a run, and the job to run in place of the given one.
func findTimesDir(job *engine.Job, config Config) (_ *engine.Job, dir string, err error) {
	if !job.UsesTime() {
		return job, "", nil
	}
	g, err := absoluteGraph(job)
	if err != nil {
		return nil, "", err
	}
	dir, warnings := rerun.TimesDir(g, config.Checkpoints, func(age time.Duration) (other *plan.Graph, err error) {
		job, other, err = earlierGraph(job, age)
		return other, err
	})
	config.warn(warnings...)
	if dir != "" {
		dir, err = pathname.AbsoluteDirectory(dir)
	}
	return job, dir, err
}

// earlierGraph returns the graph that a job would have had earlier. Even with an error, it returns a job that has the
// original time. That job is made last, because its function may leave the time in variables that its operators read.
func earlierGraph(job *engine.Job, age time.Duration) (_ *engine.Job, g *plan.Graph, _ error) {
	original, err := job.Submission()
	if err != nil {
		return job, nil, err
	}
	submitted := time.Unix(0, original.Submitted)
	earlier, earlierErr := job.At(submitted.Add(-age))
	if earlierErr == nil {
		g, earlierErr = absoluteGraph(earlier)
	}
	restored, err := job.At(submitted)
	if err == nil && restored != job {
		err = restored.Match(original)
	}
	if err != nil {
		return job, nil, cmp.Or(earlierErr, err)
	}
	return restored, g, earlierErr
}

func absoluteGraph(job *engine.Job) (*plan.Graph, error) {
	g, err := job.Graph()
	if err != nil {
		return nil, err
	}
	return g, pathname.AbsoluteOutputs(g)
}

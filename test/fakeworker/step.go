package fakeworker

import (
	"context"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/commit/steps"
	"fletch/worker/executor"
)

// Perform performs a step with files in this process, as an executor does.
func Perform(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
	graph, err := job.GetGraph().Plan()
	if err != nil {
		return Failed(start, err)
	}
	return executor.Perform(ctx, &steps.Job{ID: job.GetJob(), Graph: graph}, start.GetAttempt(), start.GetTask().GetStep())
}

func (w *Worker) step(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
	if w.Step != nil {
		return w.Step(ctx, job, start)
	}
	return Perform(ctx, job, start)
}

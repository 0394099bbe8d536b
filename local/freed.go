package local

import (
	"slices"

	"fletch/internal/base/plan"
	"fletch/master/state"
	"fletch/worker/attempt"
)

// freed tracks the blocks that were given up after their last read. They are needed after all if a damaged file makes a
// task run again, because its readers then start over.
type freed struct {
	stages  map[int]bool // that have read such blocks, unless all their writers have run again since
	stopped bool         // a block was lost, so no more are given up
}

// free frees the space of what a committed attempt has read, if nothing needs it any more.
func (l *loop) free(spec *attempt.Spec) {
	task := &spec.Task
	if l.freed.stopped || plan.StripeOf(task).Of > 0 { // other tasks read the partition of a stripe
		return
	}
	for _, other := range l.reads {
		if other.Task.Stage == task.Stage && other.Task.Index == task.Index {
			return // it still reads
		}
	}
	for _, x := range plan.LastRead(l.graph, l.stages, &l.stages[task.Stage]) {
		l.freed.stages[task.Stage] = true
		l.freeing.Go(func() { l.attempts.Shuffle.Free(spec.Producers[x], x, task.Lo, task.Hi) })
	}
}

// addTo adds the writers of the freed blocks to a stage's report of a loss. Otherwise the stage would find them
// missing one by one, and start over each time.
func (f *freed) addTo(fail *state.Fail, job *state.Job) {
	f.stopped = true
	stage := job.Stages[fail.Attempt.Stage]
	if !f.stages[stage.ID] {
		return
	}
	delete(f.stages, stage.ID)
	producers := job.Producers(stage.ID)
	for _, x := range stage.Inputs {
		for _, p := range producers[x] {
			if p.Attempt != (state.AttemptID{}) && !slices.Contains(fail.Lost, p.Attempt) {
				fail.Lost = append(fail.Lost, p.Attempt)
			}
		}
	}
}

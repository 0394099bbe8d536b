package attempt

import (
	"cmp"
	"context"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
	"fletch/worker/internal/saved"
)

// newTask returns all that the operators of a run know about the world. It connects package exec with the shuffle,
// the storage and the rest of the job. The run adds the task's memory when it has a share.
func (r *run) newTask(search *exec.Failures) *exec.Task {
	j, spec, stage := r.job, &r.spec, r.stage
	t := &exec.Task{
		Context:   r.readContext(),
		Coroutine: r.coroutine,
		Log:       spec.Log,
		Progress:  spec.Progress,
		Search:    search,

		// The job's settings and services.
		Job:          spec.job,
		MaxLineBytes: j.MaxLineBytes,
		MaxFailed:    r.maxFailed,
		Check:        j.Check,
		FewParts:     j.FewParts,
		Limits:       j.Limits,
		Ledger:       &j.Ledger,
		OpenSaved:    j.openSaved,

		// The task's place in the plan.
		Ordinal:          spec.Task.Index,
		Origin:           spec.Task.Index,
		Weight:           cmp.Or(spec.Task.Weight, 1),
		FiltersJoin:      spec.Task.FiltersJoin,
		Transfers:        j.Stages[spec.Task.Stage].AppliedTransfers(&spec.Task),
		RealignBytes:     j.realignBytes(stage.Root, spec.Task.SliceBytes),
		Sampled:          stage.Sampled,
		Rounds:           r.orders.Round,
		Converged:        r.orders.Done,
		CountedElsewhere: plan.CountedElsewhere(j.Stages, stage),
		CountedForLater:  j.nodesOfLaterPasses(stage),

		// The data of other tasks.
		Partitions:    j.partitions,
		Writers:       r.writers,
		WriterStage:   func(exchange int) int { return plan.WriterStage(j.Stages, stage, exchange) },
		KeptPartition: func(exchange int) int { return plan.KeptPartition(j.Stages, stage, exchange, r.task.Ordinal) },
		SideInput:     r.sideInputFor(r.coroutine),
		SideInputFor:  r.sideInputFor,
		Shared:        &r.shared.state,
		Sides:         &j.sides,
	}
	if spec.Task.Hi > 0 {
		t.Origin = spec.Task.Lo
	}
	if plan.IsRemote(spec.Task.Split) {
		t.SteppedAside = spec.SteppedAside
	}
	if r.kept != nil {
		t.Kept, t.Fetches = &r.kept.state, spec.fetches()
	}
	if j.Graph.Run != nil && j.Graph.Run.Progress != nil {
		t.Published = j.Graph.Run.Progress.Published
	}
	return t
}

// readContext returns a context that tells the storage which files the task will read.
func (a *attempt) readContext() context.Context {
	split := a.spec.Task.Split
	if split == nil {
		return a.ctx
	}
	ctx := provider.Expect(a.ctx, split.Files)
	if slices.ContainsFunc(split.Files, func(f plan.FileRange) bool { return f.Whole }) {
		ctx = readnotes.CountBytes(ctx, &a.spec.Progress.FileBytes)
	}
	return ctx
}

// nodesOfLaterPasses returns the operators of the stages that read the same input again.
func (j *Job) nodesOfLaterPasses(stage *plan.Stage) (nodes []int) {
	for i := range j.Stages {
		if other := &j.Stages[i]; other.Root == stage.Root && other.Pass > stage.Pass && !stage.Sampled {
			nodes = append(nodes, other.Nodes...)
		}
	}
	return nodes
}

// partitions returns the number of partitions of an exchange that some stage writes.
func (j *Job) partitions(exchange int) int {
	for i := range j.Stages {
		if k := slices.Index(j.Stages[i].Outputs, exchange); k >= 0 {
			return j.Stages[i].OutputPartitions[k]
		}
	}
	return 0
}

// openSaved opens saved results for the operators, because the engine knows no storage.
func (j *Job) openSaved(ctx context.Context, spec exec.SavedSpec) (exec.SavedStore, error) {
	spec.Outputs = j.Graph.Outputs()
	store, err := saved.Open(ctx, spec)
	if err != nil {
		return nil, err
	}
	return store, nil
}

package engine

import (
	"fmt"
	"slices"

	"fletch/engine/exec"
	"fletch/engine/internal/callsite"
	"fletch/internal/base/plan"
)

// Needs is what tasks ask of the worker that runs them.
type Needs struct {
	// Labels must all be among the worker's --labels. In one process they are ignored.
	Labels []string
	// MemoryBytes is what the job's functions use in each task, besides the engine's memory. A worker, or a single process, runs only as many
	// such tasks at once as fit into two thirds of its --memory. A single process always runs at least one.
	MemoryBytes int64
}

// RunOn makes the operator that has produced d run only on workers that meet the needs, and returns d. The job waits
// while no worker does. See docs/guide/workers.md.
//
// The operators between two shuffles run in the same tasks, which need all their labels and the largest of their
// amounts of memory. Use Repartition to separate an operator from its neighbours. RunOn changes no records and outdates
// no checkpoint.
//
// The needs apply to every task that runs the operator, also for the sample of a sort:
//
//   - for a grouping, a join or Repartition, to the tasks after the shuffle, or to those that run a broadcast join;
//   - for an aggregation, SortBy, TopN or MapReduce, to both sides of the shuffle, because both call your functions;
//   - for Call, to the tasks that make the calls;
//   - for a function of package graph or minhash, to all its operators, but for a function of your own, only to its
//     last one.
//
// RunOn of the result of Iterate or Checkpoint is an error. A sink runs in the tasks that compute its dataset, unless
// it shuffles first, as with sink.By and sink.FileSize.
func RunOn[T any](d Dataset[T], needs Needs) Dataset[T] {
	d.d.runOn(plan.Needs(needs))
	return d
}

func (d dataset) runOn(needs plan.Needs) {
	name := fmt.Sprintf("RunOn (%s)", callsite.Caller())
	switch j, err := d.job, needs.Check(); {
	case j == nil:
		panic("engine: " + name + " is given the zero value of a dataset")
	case j.running.Load() > 0 && exec.InTask():
		panic(name + " is called while the job runs: call it in the function that makes the job")
	case err != nil:
		j.errs = append(j.errs, fmt.Errorf("%s: %w", name, err))
	case d.op().Forwards():
		j.errs = append(j.errs, fmt.Errorf("%s: %s only passes records on: give RunOn the dataset of the operator that computes them", name, &d.op().Node))
	default:
		for _, id := range d.parts() {
			j.ops[id].Needs = j.ops[id].Needs.With(needs)
		}
	}
}

// parts returns the nodes of the dataset's operator: those that the same call in the job's code has added, and that lead to it. A node with
// the same origin as the dataset is the result of an earlier iteration of a for loop.
func (d dataset) parts() []int {
	parts, origins := []int{d.node}, d.job.origins
	for i := 0; i < len(parts); i++ {
		op := d.job.ops[parts[i]]
		if op.Calls != nil { // the other nodes of a Call run none of the job's functions
			return []int{op.ID}
		}
		for _, in := range slices.Concat(op.Inputs, op.Sides) {
			// An input of another job, which is a mistake, may have any number.
			if in < op.ID && origins[in].Call == origins[d.node].Call && origins[in] != origins[d.node] && !slices.Contains(parts, in) {
				parts = append(parts, in)
			}
		}
	}
	return parts
}

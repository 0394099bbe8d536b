package engine

import (
	"fletch/engine/exec"
	"fletch/engine/plan"
)

// SortBy returns the records in the given order: SortBy(orders, Desc(amount), Asc(name)). The order is total: all records of a partition,
// and so of a part file, come before those of the next one. Equal records keep their order in the input.
//
// A sample decides how the records are spread over the partitions. For the sample, the operators before SortBy run on a part of the input a
// second time. That part is a few percent of a large file. Of shuffled input it is everything, unless the input has many partitions. A long
// run of equal records may span several partitions.
func SortBy[T any](in Dataset[T], orders ...Order[T]) Dataset[T] {
	wrong := checkOrder(orders)
	samples := exchange[exec.Sampled](in.job, in.node, "SortBy.sample", plan.UsesOrder, plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1, Thin: true}, nil)
	bounds := exchange[exec.Bound](in.job, samples.node, "SortBy.bounds", plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1}, nil)
	sorted := exchange[T](in.job, in.node, "SortBy", plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByRange, Ordered: true}, nil, wrong)
	j := in.job

	op := j.ops[samples.node]
	op.CheckSlices = exec.CheckSlices[exec.Bound] // the operator emits bounds, not samples
	op.Moved = schemaOf(samples.codec)
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.WriteSample(t, samples.node, sorted.node, port, samples.codec, orderKey(t, samples.node, orders))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Bounds(t, samples.node, src, samples.codec, t.Partitions(sorted.node), to.Consume.(func(exec.Bound) bool))
	}

	op = j.ops[bounds.node]
	op.Moved = schemaOf(bounds.codec)
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.RoundRobin(t, bounds.node, port, bounds.codec, 1)
	}

	op = j.ops[sorted.node]
	op.Sides = []int{bounds.node}
	op.Moved = schemaOf(in.codec)
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.WriteRanges(t, sorted.node, port, in.codec, orderKey(t, sorted.node, orders), exec.ReadSideInput(t, bounds.node, bounds.codec))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Sort(t, sorted.node, src, in.codec, orderKey(t, sorted.node, orders), to.Consume.(func(T) bool))
	}
	return sorted
}

package engine

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/sorting"
	"fletch/internal/base/plan"
)

// Repartition distributes the records over n partitions, round-robin. Each partition is a separate task downstream, however small it is.
// Use this if single records take long to process. An output written from these partitions has n parts.
func Repartition[T any](in Dataset[T], n int) Dataset[T] {
	return Dataset[T]{d: in.d.repartition(reflect.TypeFor[T](), n)}
}

func (in dataset) repartition(typ reflect.Type, n int) dataset {
	out := in.exchange("Repartition", typ, plan.UsesOrder, plan.Shuffle{Partitioning: plan.ByRow, Partitions: n}, nil)
	out.require(n >= 1, "the number of partitions, %d, is below 1", n)
	op := out.op()
	op.Moved, op.Permutes = out.typ.Schema(), true
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return exec.RoundRobin(t, out.node, port, out.typ, partitions)
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error { return exec.Pull(t, src, out.typ, to) }
	return out
}

// PartitionBy distributes the records over n partitions, which a function chooses: it returns a number from 0 to n-1.
// Any other number fails the record. Within a partition, the records are in the given order, or without one in that of
// the input. Equal records keep the order of the input.
//
// An output that is written from the result has n parts, including the empty ones, and part i has partition i. Map,
// Process, Checkpoint and the like may come in between. Each partition is one task, so it should be a small share of a large job.
func PartitionBy[T any](in Dataset[T], n int, partition func(T) int, orders ...Order[T]) Dataset[T] {
	f := isolated(partition)
	choose := func(rec unsafe.Pointer) int { return f(*(*T)(rec)) }
	return Dataset[T]{d: in.d.partitionBy(reflect.TypeFor[T](), n, choose, partition != nil, criteriaOf(orders))}
}

func (in dataset) partitionBy(
	typ reflect.Type, n int, choose func(rec unsafe.Pointer) int, isGiven bool, by criteria,
) dataset {
	shuffle := plan.Shuffle{Partitioning: plan.ByFunction, Partitions: n, Ordered: len(by) > 0}
	out := in.exchange("PartitionBy", typ, plan.KeepsOrder, shuffle, nil, cmp.Or(given(isGiven), by.checkEach()))
	out.require(n >= 1, "the number of partitions, %d, is below 1", n)
	op := out.op()
	op.Moved, op.Permutes = out.typ.Schema(), true
	op.Given = []uint64{by.directions()}
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return sorting.WriteChosen(t, out.node, port, out.typ, partitions, choose)
	}
	columns := sync.OnceValue(by.columnsWithFields)
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		if len(by) == 0 {
			return exec.Pull(t, src, out.typ, to)
		}
		return sorting.Sort(t, out.node, src, out.typ, held.NewOrder(t, out.node, columns(), 0), to)
	}
	return out
}

// keepingParts gives an exchange that stores its input in order the partitions of a PartitionBy upstream, if there is
// one. Otherwise the planner would merge the small ones. It returns the exchange.
func (in dataset) keepingParts() dataset {
	from := in.op()
	for len(from.Inputs) == 1 && from.Inputs[0] < from.ID {
		from = in.job.ops[from.Inputs[0]]
		if from.Exchange == nil {
			continue
		}
		if from.Exchange.Partitioning == plan.ByFunction {
			in.op().Exchange.Partitions = from.Exchange.Partitions
		}
		if !from.Keeps() && from.Checkpoint == nil {
			break
		}
	}
	return in
}

// lostPartitions returns a mistake for each PartitionBy whose records are only grouped or aggregated. That is the order
// of Hadoop, but here the grouping would choose other partitions.
func (j *Job) lostPartitions() (mistakes []error) {
	for _, op := range j.ops {
		if op.Exchange == nil || op.Exchange.Partitioning != plan.ByFunction {
			continue
		}
		if grouping := j.onlyGrouping(op); grouping != nil {
			mistakes = append(mistakes, fmt.Errorf("%v: %v divides the records anew, by their keys: "+
				"put PartitionBy after it, to choose the parts of its results", op, grouping))
		}
	}
	return mistakes
}

// onlyGrouping returns a grouping or an aggregation of an operator's records, or nil if they also have another use.
func (j *Job) onlyGrouping(of *exec.Operator) (first *exec.Operator) {
	for _, user := range j.ops {
		if !slices.Contains(user.Inputs, of.ID) {
			continue
		}
		var grouping *exec.Operator
		switch {
		case user.Groups:
			grouping = user
		case user.PreparesKeys:
			grouping = j.onlyGrouping(user)
		}
		if grouping == nil {
			return nil
		}
		first = cmp.Or(first, grouping)
	}
	return first
}

package engine

import (
	"reflect"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/sequence"
	"fletch/internal/base/plan"
)

// Enumerate pairs each record with its position in the dataset: 0, 1, 2 and so on, across all parts. No function runs twice for it. Directly
// after Shuffle, SortBy or Repartition it moves no record. Elsewhere the records are stored once, in their order, until all are counted.
//
// After a join, which has no fixed order, another run may number the records differently. A record that is quarantined after Enumerate leaves a gap.
func Enumerate[T any](in Dataset[T]) Dataset[KV[int64, T]] {
	return Dataset[KV[int64, T]]{d: in.d.enumerate(reflect.TypeFor[KV[int64, T]]())}
}

func (in dataset) enumerate(kv reflect.Type) dataset {
	if in.job == nil || !in.op().Permutes {
		in = in.keep("Enumerate", kv.Field(1).Type, in.typ)
	}
	rows := in.counted("Enumerate")
	sequence.Track(in.op())
	out := in.narrow("Enumerate", kv, plan.KeepsOrder, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return rows.Enumerate(t, out.node, in.typ, out.typ, to)
	})
	out.op().Role, out.op().Sides = plan.RoleEnumerate, []int{rows.Counts}
	return out
}

// keep adds an exchange that stores the records in their order, in the columns of the type records. See plan.Node.Keeps.
func (in dataset) keep(name string, typ reflect.Type, records *exec.Type) dataset {
	out := in.exchange(name+".keep", typ, plan.UsesOrder, plan.Shuffle{Partitioning: plan.ByRange}, nil).keepingParts()
	op := out.op()
	op.Role, op.Moved = plan.RoleKeep, records.Schema()
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream { return exec.Keep(t, op.ID, port, records) }
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error { return exec.Pull(t, src, records, to) }
	return out
}

// counted adds what counts the rows in each partition of the dataset, which is an exchange.
func (in dataset) counted(name string) sequence.Sequence {
	exchange, typ := in.op(), reflect.TypeFor[sequence.Count]()
	// If a writer runs again and its order changes, positions change, so all readers must start over.
	order := plan.UsesOrder
	if exchange.Order == plan.MakesOrder {
		order = plan.MakesOrder
	}
	counts := dataset{job: in.job, node: exchange.Inputs[0]}.gather(name+".count", typ, order)
	counter := &sequence.Counter{Exchange: in.node, Node: counts.node, Type: counts.typ}
	counter.Watch(exchange)
	op := counts.op()
	op.Write, op.Pull, op.Sides = counter.Open, counter.Sum, exchange.Sides // the same inputs put both into the same stages
	op.Covers.Nothing = true
	if !exchange.Keeps() { // each writer has a count for each partition
		counts = counts.gather(name+".sum", typ, plan.KeepsOrder)
		counts.op().Covers.Nothing = true
	}
	return sequence.Sequence{Exchange: in.node, Counts: counts.node, CountType: counts.typ}
}

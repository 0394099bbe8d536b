package engine

import (
	"reflect"
	"sync"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/sorting"
	"fletch/internal/base/plan"
)

// SortBy returns the records in the given order: SortBy(orders, Desc(amount), Asc(name)). The order is total: all
// records of a partition, and so of a part file, come before those of the next one. Equal records keep their order in
// the input.
//
// A sample decides how the records are spread over the partitions. If the input files have more than 64 MiB, the
// operators between the last shuffle and SortBy may run a second time on the sampled part, which is less than a
// quarter. A long run of equal records may span several partitions.
//
// The sample repeats no Call, and counters don't count it. Where it would be a quarter of the input or more, as with
// compressed files, and for smaller inputs, the records are stored and sampled from there, which doubles the temporary
// space. The summary calls that step SortBy.keep. A result of up to 4 MiB is one part, unless --partitions is set.
func SortBy[T any](in Dataset[T], orders ...Order[T]) Dataset[T] {
	return Dataset[T]{d: in.d.sortBy(reflect.TypeFor[T](), criteriaOf(orders))}
}

func (in dataset) sortBy(typ reflect.Type, by criteria) dataset {
	in = in.beside(in)
	kept := in.exchange("SortBy.keep", typ, plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByRange, Optional: true}, nil)
	sampled := plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1, Thin: true}
	samples := in.exchange("SortBy.sample", reflect.TypeFor[sorting.Sampled](), plan.UsesOrder, sampled, nil)
	bounds := samples.gather("SortBy.bounds", reflect.TypeFor[sorting.Bound](), plan.KeepsOrder)
	sorted := in.exchange("SortBy", typ, plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByRange, Ordered: true}, nil, by.check())
	sorted.op().Permutes = true

	op := kept.op()
	op.Moved, op.Sort = kept.typ.Schema(), &plan.Sort{Sample: samples.node, Bounds: bounds.node, Ranges: sorted.node}
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return sorting.Keep(t, kept.node, port, kept.typ, by.key(t, sorted.node))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error { return exec.Pull(t, src, kept.typ, to) }

	op = samples.op()
	op.Moved, op.Out = samples.typ.Schema(), bounds.typ // the operator emits bounds, not samples
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return sorting.WriteSample(t, samples.node, sorted.node, port, sorted.typ, samples.typ, by.key(t, samples.node))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return sorting.Bounds(t, samples.node, src, samples.typ, t.Partitions(sorted.node), to)
	}

	op = sorted.op()
	x, columns := sorting.NewExchange(sorted.node, sorted.typ), sync.OnceValue(by.columnsWithFields)
	op.Moved, op.Sides, op.Given = x.Schema(), []int{bounds.node}, []uint64{by.directions()}
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		var between exec.Records
		if partitions > 1 {
			between = exec.ReadSideInput(t, bounds.node, bounds.typ)
		}
		return x.Write(t, port, by.key(t, sorted.node), between)
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return x.Pull(t, src, held.NewOrder(t, sorted.node, columns(), 0), to)
	}
	return sorted
}

// Shuffle returns the records in a pseudorandom order across all parts. The order depends only on the seed and on the records' values, not on
// their order in the input, the machine or the release. It is that of a hash, so equal records end up next to each other: to spread the copies
// of a record, give each a number first.
func Shuffle[T any](in Dataset[T], seed uint64) Dataset[T] {
	return Dataset[T]{d: in.d.shuffle(reflect.TypeFor[T](), seed)}
}

func (in dataset) shuffle(typ reflect.Type, seed uint64) dataset {
	out := in.exchange("Shuffle", typ, plan.MakesOrder, plan.Shuffle{Partitioning: plan.ByHash, Ordered: true}, nil)
	op := out.op()
	x := sorting.NewExchange(op.ID, out.typ)
	op.Moved, op.Given, op.Permutes = x.Schema(), []uint64{seed}, true
	key := func(t *exec.Task) exec.SortKey { return sorting.HashKey(t, op.ID, out.typ, op.Given[0]) }
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return x.Write(t, port, key(t), sorting.UniformBounds(partitions))
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return x.Pull(t, src, held.Order{Key: key(t)}, to)
	}
	return out
}

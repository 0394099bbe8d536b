package engine

import (
	"iter"
	"reflect"

	"fletch/engine/exec"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
)

// Broadcast calls f with each record of in and with all records of small, in the order of small's parts. It returns everything that f
// yields. Every task keeps all of small in memory, so in is not shuffled. To find records by key, use [NewLookup].
// All calls in a task get the same slice.
// The job fails if f changes it. f may keep and yield its records. Small may be computed from in.
func Broadcast[T, B, U any](in Dataset[T], small Dataset[B], f func(rec T, small []B) iter.Seq[U]) Dataset[U] {
	expander := func(all func() exec.Records) exec.Expander { return exec.SequencesWith(f, all) }
	return Dataset[U]{d: in.d.broadcast(reflect.TypeFor[U](), small.d, reflect.TypeFor[B](), f != nil, expander)}
}

func (in dataset) broadcast(typ reflect.Type, small dataset, smallType reflect.Type, isGiven bool, f func(all func() exec.Records) exec.Expander) dataset {
	return in.with("Broadcast", typ, small, smallType, isGiven, exec.ReadSideInput,
		func(t *exec.Task, out dataset, all func() exec.Records, to exec.Stream) exec.Stream {
			return exec.FlatMap(t, out.node, "yield", in.typ, out.typ, f(all), to)
		}).calling(exec.Lent)
}

// MapWith is Map for a function that also needs a single value, such as a total. That is the only record of value, which is usually the
// result of a Summarize without keys. The job fails if it has more records or none. Value may be computed from in.
func MapWith[T, S, U any](in Dataset[T], value Dataset[S], f func(rec T, value S) U) Dataset[U] {
	mapper := func(all func() exec.Records) exec.Mapper {
		return exec.Mapping(func(rec T) U { return f(rec, *(*S)(all().First)) })
	}
	return Dataset[U]{d: in.d.mapWith(reflect.TypeFor[U](), value.d, reflect.TypeFor[S](), f != nil, mapper)}
}

func (in dataset) mapWith(typ reflect.Type, value dataset, valueType reflect.Type, isGiven bool, f func(all func() exec.Records) exec.Mapper) dataset {
	return in.with("MapWith", typ, value, valueType, isGiven, exec.ReadSingle,
		func(t *exec.Task, out dataset, all func() exec.Records, to exec.Stream) exec.Stream {
			return exec.Map(t, out.node, in.typ, out.typ, f(all), to)
		}).calling(resultsWith(valueType))
}

// FilterWith is Filter for a function that also needs a single value: see MapWith.
func FilterWith[T, S any](in Dataset[T], value Dataset[S], keep func(rec T, value S) bool) Dataset[T] {
	selector := func(all func() exec.Records) exec.Selector {
		return exec.Selecting(func(rec T) bool { return keep(rec, *(*S)(all().First)) })
	}
	return Dataset[T]{d: in.d.filterWith(reflect.TypeFor[T](), value.d, reflect.TypeFor[S](), keep != nil, selector)}
}

func (in dataset) filterWith(typ reflect.Type, value dataset, valueType reflect.Type, isGiven bool, f func(all func() exec.Records) exec.Selector) dataset {
	out := in.with("FilterWith", typ, value, valueType, isGiven, exec.ReadSingle,
		func(t *exec.Task, out dataset, all func() exec.Records, to exec.Stream) exec.Stream {
			return exec.Filter(t, out.node, out.typ, f(all), to)
		})
	out.op().Reduces = 1
	return out.calling(resultsWith(valueType))
}

// resultsWith returns the ownership of the results of a function that also gets a value, into which they may point.
func resultsWith(value reflect.Type) exec.Ownership {
	if clone.Of(value) != nil {
		return exec.Lent
	}
	return exec.Returned
}

// with adds a narrow operator that reads all of a small dataset when it first needs it.
func (in dataset) with(
	name string, typ reflect.Type, small dataset, smallType reflect.Type, isGiven bool, read func(*exec.Task, int, *exec.Type) exec.Records,
	link func(t *exec.Task, out dataset, all func() exec.Records, to exec.Stream) exec.Stream,
) dataset {
	side := dataset{job: in.job, node: small.node}.gather(name+".small", smallType, plan.KeepsOrder)
	in = in.beside(small)
	in.spare(name)
	out := in.narrow(name, typ, plan.KeepsOrder, given(isGiven), func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		var records exec.Records
		all := func() exec.Records {
			if records.First == nil {
				records = read(t, side.node, side.typ)
			}
			return records
		}
		return exec.GuardSideInput(t, out.node, in.typ, side.typ, all, link(t, out, all, to))
	})
	out.op().Sides = []int{side.node}
	out.require(small.job == in.job, "the small dataset belongs to another job")
	return out
}

// spare adds an exchange that stores the records for the next operator, if that would otherwise compute them again. See
// plan.Graph.HasSpare. Records with skipped fields would lose these, so they are computed again.
func (in dataset) spare(name string) {
	if in.typ != nil && !convert.HasSkipped(in.typ.Type) {
		in.keep(name, in.typ.Type, in.typ).op().Order = plan.KeepsOrder
		in.job.spares++
	}
}

// gather adds an exchange that moves all records into one partition, in their order.
func (in dataset) gather(name string, typ reflect.Type, order plan.Order) dataset {
	out := in.exchange(name, typ, order, plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1}, nil)
	op := out.op()
	op.Moved = out.typ.Schema()
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.RoundRobin(t, out.node, port, out.typ, 1)
	}
	return out
}

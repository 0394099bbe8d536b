package engine

import (
	"iter"
	"math"
	"reflect"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/getter"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/plan"
)

// narrow adds an operator that works on each record separately. Order says what it does about the order of records. A wrong value can lose
// records when a task runs again.
func (in dataset) narrow(name string, out reflect.Type, order plan.Order, wrong error, link func(t *exec.Task, out dataset, to exec.Stream) exec.Stream) dataset {
	op := &exec.Operator{Kind: plan.Narrow, Op: name, Order: order, Inputs: []int{in.node}}
	d := in.job.add(op, out)
	if wrong != nil {
		in.job.mistake(op, wrong)
	}
	op.Link = func(t *exec.Task, to exec.Stream) exec.Stream { return link(t, d, to) }
	return d
}

// calling marks the dataset's operator as one that passes its records to a function of the job, and returns the dataset.
func (in dataset) calling(results exec.Ownership) dataset {
	in.op().Changes, in.op().Results = true, results
	return in
}

// isolated returns f for an operator that may call it any number of times for one record, so it has to get copies.
func isolated[T, R any](f func(T) R) func(T) R {
	if getter.OnlyMoves(reflect.ValueOf(f)) { // like most keys, it only returns a field
		return f
	}
	return clone.Argument(f)
}

// Map applies f to each record and returns the results. If f is slow, a task also calls it on cores that are idle.
func Map[T, U any](in Dataset[T], f func(T) U) Dataset[U] {
	return Dataset[U]{d: in.d.mapTo("Map", reflect.TypeFor[U](), exec.ParallelMap, exec.Mapping(f), f != nil)}
}

// mapperStream is exec.Map or exec.ParallelMap.
type mapperStream func(t *exec.Task, node int, from, typ *exec.Type, f exec.Mapper, to exec.Stream) exec.Stream

func (in dataset) mapTo(name string, typ reflect.Type, stream mapperStream, f exec.Mapper, isGiven bool) dataset {
	link := func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return stream(t, out.node, in.typ, out.typ, f, to).InAnyOrder(to)
	}
	return in.narrow(name, typ, plan.KeepsOrder, given(isGiven), link).calling(exec.Returned)
}

// project is mapTo for a mapper that does not change its records, and whose results point only to what these point to.
func (in dataset) project(name string, typ reflect.Type, f exec.Mapper) dataset {
	return in.narrow(name, typ, plan.KeepsOrder, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return exec.Project(t, out.node, in.typ, out.typ, f, to).InAnyOrder(to)
	})
}

// Filter returns the records for which keep is true.
func Filter[T any](in Dataset[T], keep func(T) bool) Dataset[T] {
	return Dataset[T]{d: in.d.filter(reflect.TypeFor[T](), exec.Selecting(keep), keep != nil)}
}

func (in dataset) filter(typ reflect.Type, keep exec.Selector, isGiven bool) dataset {
	out := in.narrow("Filter", typ, plan.KeepsOrder, given(isGiven), func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return exec.Filter(t, out.node, out.typ, keep, to)
	})
	out.op().Reduces = 1
	return out.calling(exec.Returned)
}

// FlatMap calls f with each record and returns everything that f yields. Functions of the standard library such as strings.FieldsSeq and
// slices.Values can be passed directly.
func FlatMap[T, U any](in Dataset[T], f func(T) iter.Seq[U]) Dataset[U] {
	return Dataset[U]{d: in.d.flatMap("FlatMap", reflect.TypeFor[U](), exec.Sequences(f), f != nil)}
}

func (in dataset) flatMap(name string, typ reflect.Type, f exec.Expander, isGiven bool) dataset {
	return in.narrow(name, typ, plan.KeepsOrder, given(isGiven), func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return exec.FlatMap(t, out.node, "yield", in.typ, out.typ, f, to)
	}).calling(exec.Lent)
}

// Words returns the words of each string, which white space separates. It is FlatMap with strings.FieldsSeq, but faster.
func Words(in Dataset[string]) Dataset[string] {
	return Dataset[string]{d: in.d.narrow("Words", reflect.TypeFor[string](), plan.KeepsOrder, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return exec.Words(t, out.node, to)
	})}
}

// KeyBy pairs each record with its key.
func KeyBy[K, T any](in Dataset[T], key func(T) K) Dataset[KV[K, T]] {
	return Dataset[KV[K, T]]{d: in.d.keyBy("KeyBy", reflect.TypeFor[KV[K, T]](), exec.Keying(key), reflect.ValueOf(key))}
}

// keyBy adds the operator of a mapper that calls the function key.
func (in dataset) keyBy(name string, kv reflect.Type, f exec.Mapper, key reflect.Value) dataset {
	if getter.OnlyMoves(key) && clone.Of(kv.Field(0).Type) == nil { // the key shares no memory with the value
		return in.project(name, kv, f).keying()
	}
	return in.mapTo(name, kv, exec.Map, f, !key.IsNil()).keying()
}

// keying sets exec.Operator.PreparesKeys, and returns the dataset.
func (in dataset) keying() dataset {
	in.op().PreparesKeys = true
	return in
}

// Keys returns the key of each record.
func Keys[K, V any](in Dataset[KV[K, V]]) Dataset[K] {
	return Dataset[K]{d: in.d.project("Keys", reflect.TypeFor[K](), exec.Mapping(func(kv KV[K, V]) K { return kv.Key })).keying()}
}

// Values returns the value of each record.
func Values[K, V any](in Dataset[KV[K, V]]) Dataset[V] {
	return Dataset[V]{d: in.d.project("Values", reflect.TypeFor[V](), exec.Mapping(func(kv KV[K, V]) V { return kv.Value })).keying()}
}

// MapValues applies f to the value of each record, and keeps its key.
func MapValues[K, V, W any](in Dataset[KV[K, V]], f func(V) W) Dataset[KV[K, W]] {
	each := exec.Mapping(func(kv KV[K, V]) KV[K, W] { return KV[K, W]{Key: kv.Key, Value: f(kv.Value)} })
	return Dataset[KV[K, W]]{d: in.d.mapTo("MapValues", reflect.TypeFor[KV[K, W]](), exec.ParallelMap, each, f != nil)}
}

// MapBatches calls f with Arrow batches of the records, and returns the rows of the batches that f returns. Use it for vectorised code. The
// batches have the schemas that batch.CodecOf gives for T and U. The batch that f gets is valid during the call. The engine releases the
// batch that f returns, so f must retain its argument if it returns that. A nil batch is empty.
// Times in batches are in UTC.
func MapBatches[T, U any](in Dataset[T], f func(t *Task, rec arrow.Record) (arrow.Record, error)) Dataset[U] {
	return Dataset[U]{d: in.d.mapBatches(reflect.TypeFor[U](), f)}
}

func (in dataset) mapBatches(typ reflect.Type, f func(t *Task, rec arrow.Record) (arrow.Record, error)) dataset {
	// A batch has several records, so the result of f may depend on their order.
	return in.withTask("MapBatches", typ, plan.UsesOrder, f != nil, func(task *Task, out dataset, to exec.Stream) exec.Stream {
		each := func(rec arrow.Record) (arrow.Record, error) { return f(task, rec) }
		return exec.MapBatches(task.task, out.node, in.typ.InUTC(), out.typ, each, to)
	})
}

// Sample returns each record with the given probability, from 0 to 1. The choice depends on the position of a record in the input. The same
// seed and input therefore give the same sample, unless the order of the input is undefined, as after a join.
func Sample[T any](in Dataset[T], fraction float64, seed uint64) Dataset[T] {
	return Dataset[T]{d: in.d.sample(reflect.TypeFor[T](), fraction, seed)}
}

func (in dataset) sample(typ reflect.Type, fraction float64, seed uint64) dataset {
	out := in.narrow("Sample", typ, plan.UsesOrder, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		given := out.op().Given // those of the submission
		return exec.Sample(t, out.typ, math.Float64frombits(given[0]), given[1], to)
	})
	out.op().Role, out.op().Given = plan.RoleSample, []uint64{math.Float64bits(fraction), seed}
	out.require(fraction >= 0 && fraction <= 1, "the probability is %v: it must be from 0 to 1", fraction)
	return out
}

// Union returns the records of all its datasets. Their order follows the job's stages, and so usually the order in which their sources or
// shuffles are declared, not that of the arguments.
func Union[T any](first Dataset[T], more ...Dataset[T]) Dataset[T] {
	all := []dataset{first.d}
	for _, d := range more {
		all = append(all, d.d)
	}
	return Dataset[T]{d: union("Union", reflect.TypeFor[T](), all)}
}

func union(name string, typ reflect.Type, all []dataset) dataset {
	op := &exec.Operator{Kind: plan.Narrow, Op: name}
	for _, d := range all {
		op.Inputs = append(op.Inputs, d.node)
	}
	out := all[0].job.add(op, typ)
	for i, d := range all {
		out.require(d.job == out.job, "dataset %d belongs to another job", i+1)
	}
	op.Link = func(_ *exec.Task, to exec.Stream) exec.Stream { return to }
	return out
}

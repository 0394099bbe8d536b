package engine

import (
	"iter"
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/plan"
)

// narrow adds an operator that works on each record separately. Order says what it does about the order of records. A wrong value can lose
// records when a task runs again.
func narrow[T, U any](in Dataset[T], name string, order plan.Order, given bool, link func(t *exec.Task, node int, out exec.Stream) exec.Stream) Dataset[U] {
	op := &exec.Operator{Node: plan.Node{Kind: plan.Narrow, Op: name, Order: order, Inputs: []int{in.node}}}
	out := add[U](in.job, op)
	in.job.require(op.ID, given, "the function is nil")
	op.Link = func(t *exec.Task, to exec.Stream) exec.Stream { return link(t, op.ID, to) }
	return out
}

// Map applies f to each record and returns the results.
func Map[T, U any](in Dataset[T], f func(T) U) Dataset[U] { return mapTo(in, "Map", f) }

func mapTo[T, U any](in Dataset[T], name string, f func(T) U) Dataset[U] {
	return narrow[T, U](in, name, plan.KeepsOrder, f != nil, func(t *exec.Task, node int, out exec.Stream) exec.Stream {
		return exec.Map(t, node, exec.CheckRepeatable(t, node, f), out)
	})
}

// Filter returns the records for which keep is true.
func Filter[T any](in Dataset[T], keep func(T) bool) Dataset[T] {
	return narrow[T, T](in, "Filter", plan.KeepsOrder, keep != nil, func(t *exec.Task, node int, out exec.Stream) exec.Stream {
		return exec.Filter(t, node, exec.CheckRepeatable(t, node, keep), out)
	})
}

// FlatMap calls f with each record and returns everything that f yields. Functions of the standard library such as strings.FieldsSeq and
// slices.Values can be passed directly. strings.FieldsSeq itself is a special case: it is recognised and replaced by a faster splitter.
func FlatMap[T, U any](in Dataset[T], f func(T) iter.Seq[U]) Dataset[U] {
	return flatMap(in, "FlatMap", f)
}

func flatMap[T, U any](in Dataset[T], name string, f func(T) iter.Seq[U]) Dataset[U] {
	return narrow[T, U](in, name, plan.KeepsOrder, f != nil, func(t *exec.Task, node int, out exec.Stream) exec.Stream {
		return exec.FlatMap(t, node, exec.CheckRepeatableSeq(t, node, f), out)
	})
}

// KeyBy pairs each record with its key.
func KeyBy[K, T any](in Dataset[T], key func(T) K) Dataset[KV[K, T]] {
	if key == nil {
		return mapTo[T, KV[K, T]](in, "KeyBy", nil)
	}
	return mapTo(in, "KeyBy", func(rec T) KV[K, T] { return KV[K, T]{Key: key(rec), Value: rec} })
}

// Process calls f for each record, together with the task that runs it. Use it for everything that can fail, count or log. It returns what
// f emits. An error fails the job, with the operator and the record in its message. Only f itself may call emit: if f starts goroutines, it
// collects their results and emits them before it returns.
func Process[T, U any](in Dataset[T], f func(t *Task, rec T, emit func(U)) error) Dataset[U] {
	return narrow[T, U](in, "Process", plan.KeepsOrder, f != nil, func(t *exec.Task, node int, out exec.Stream) exec.Stream {
		task := taskOf(t, in.job.ops[node])
		return exec.Stream{Consume: exec.Process(t, node, func(rec T, emit func(U)) error { return f(task, rec, emit) }, out.Consume.(func(U) bool))}
	})
}

// MapBatches calls f with Arrow batches of the records, and returns the rows of the batches that f returns. Use it for vectorised code. The
// batches have the schemas that batch.CodecOf gives for T and U. The batch that f gets is valid during the call. The engine releases the
// batch that f returns, so f must retain its argument if it returns that. A nil batch is empty.
func MapBatches[T, U any](in Dataset[T], f func(t *Task, rec arrow.Record) (arrow.Record, error)) Dataset[U] {
	var mapped Dataset[U]
	// A batch has several records, so the result of f may depend on their order.
	mapped = narrow[T, U](in, "MapBatches", plan.UsesOrder, f != nil, func(t *exec.Task, node int, out exec.Stream) exec.Stream {
		task := taskOf(t, in.job.ops[node])
		apply := func(rec arrow.Record) (arrow.Record, error) { return f(task, rec) }
		return exec.MapBatches(t, node, in.codec, mapped.codec, apply, out.Consume.(func(U) bool))
	})
	return mapped
}

// Sample returns each record with the given probability, from 0 to 1. The choice depends on the position of a record in the input. The same
// seed and input therefore give the same sample, unless the order of the input is undefined, as after a join.
func Sample[T any](in Dataset[T], fraction float64, seed uint64) Dataset[T] {
	out := narrow[T, T](in, "Sample", plan.UsesOrder, true, func(t *exec.Task, node int, out exec.Stream) exec.Stream {
		given := in.job.ops[node].Given // those of the submission
		return exec.Stream{Consume: exec.Sample(t, math.Float64frombits(given[0]), given[1], out.Consume.(func(T) bool))}
	})
	in.job.ops[out.node].Given = []uint64{math.Float64bits(fraction), seed}
	in.job.require(out.node, fraction >= 0 && fraction <= 1, "the probability is %v: it must be from 0 to 1", fraction)
	return out
}

// Union returns the records of all its datasets.
func Union[T any](first Dataset[T], more ...Dataset[T]) Dataset[T] {
	op := &exec.Operator{Node: plan.Node{Kind: plan.Narrow, Op: "Union", Inputs: []int{first.node}}}
	for _, d := range more {
		op.Inputs = append(op.Inputs, d.node)
	}
	out := add[T](first.job, op)
	for i, d := range more {
		first.job.require(op.ID, d.job == first.job, "dataset %d belongs to another job", i+2)
	}
	op.Link = func(_ *exec.Task, to exec.Stream) exec.Stream { return to }
	return out
}

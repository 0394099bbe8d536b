package engine

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/plan"
)

// Aggregator folds the values of a key into an accumulator of type A, and the accumulator into a result. The zero value of A is the empty
// accumulator.
//
// Accumulators cross the shuffle, so A must be a type that records can have. Values are folded within each map task, and the accumulators
// are then merged in the order of the tasks. A field of A with the tag `fletch:"-"` is zero after the shuffle. It may be a cache that Merge
// and Finish rebuild, but the result must not depend on it.
//
// Merging two accumulators must give the same result as adding all their values to one. local.Config.Check tests that.
type Aggregator[V, A, R any] interface {
	Add(acc *A, v V)
	Merge(acc *A, other A)
	Finish(acc A) R
}

// aggregation is what all keyed folds have in common: values V of keys K are folded to A, and K with its finished A becomes U.
type aggregation[K, V, A, U any] struct {
	op     string
	must   string // a requirement on the fold, for the error of a run that checks it
	wrong  error  // why the type can't be an accumulator, although it may be a valid record
	given  bool   // the user's function is not nil
	exact  bool   // the fold gives the same result in any order and any grouping
	fold   exec.Fold[V, A]
	finish func(result *U, acc *A) // see exec.Results
	// write returns the writing side.
	write func(t *exec.Task, port exec.Port, partitions int, x exec.Keyed[V, A], keyer *batch.Keyer[K]) exec.Stream
}

func aggregate[T, K, V, A, U any](in Dataset[T], a aggregation[K, V, A, U], opts []Option) Dataset[U] {
	codec, keyer, err := normalised[K, A]()
	op := exchange[U](in.job, in.node, a.op, a.order(), plan.Shuffle{Partitioning: plan.ByHash, Combine: true, Ordered: true}, opts, a.wrong, err)
	j, node := in.job, op.node
	j.require(node, a.given, "the function is nil")
	x := exec.Keyed[V, A]{Node: node, Codec: codec, Fold: a.fold, Spares: new(exec.Spares)}
	j.ops[node].Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return a.write(t, port, partitions, x, keyer())
	}
	ordered := j.ops[node].Exchange.Ordered
	j.ops[node].Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Aggregate(t, src, x, ordered, exec.Results(t, node, keyer().Rows(), a.finish, to))
	}
	j.ops[node].Moved = schemaOf(codec)
	return op
}

// order says what the fold does about the order of values.
func (a *aggregation[K, V, A, U]) order() plan.Order {
	codec, err := batch.CodecOf[A]()
	switch {
	case a.exact:
		return plan.MakesOrder
	case err == nil && holdsFloats(codec.Schema().Fields()):
		return plan.Rounds
	default:
		return plan.UsesOrder
	}
}

// holdsFloats reports whether columns are floats or contain floats.
func holdsFloats(fields []arrow.Field) bool {
	return slices.ContainsFunc(fields, func(f arrow.Field) bool {
		if nested, ok := f.Type.(arrow.NestedType); ok {
			return holdsFloats(nested.Fields())
		}
		return arrow.IsFloating(f.Type.ID())
	})
}

// aggregatePairs aggregates the values of keys.
func aggregatePairs[K, V, A, U any](in Dataset[KV[K, V]], a aggregation[K, V, A, U], opts []Option) Dataset[U] {
	a.write = func(t *exec.Task, port exec.Port, partitions int, x exec.Keyed[V, A], keyer *batch.Keyer[K]) exec.Stream {
		s := exec.Combine(t, port, partitions, x, keyer)
		if t.Check {
			s = exec.CheckFold(t, x, keyer.Clone(), s, a.finish, a.must)
		}
		return s
	}
	return aggregate(in, a, opts)
}

// aggregateKeys aggregates records that consist of a key only.
func aggregateKeys[K, A, U any](in Dataset[K], op string, fold exec.Fold[exec.None, A], finish func(*U, *A), opts []Option) Dataset[U] {
	return aggregate(in, aggregation[K, exec.None, A, U]{
		op: op, given: true, exact: true, fold: fold, finish: finish, write: exec.CombineKeys[K, A],
	}, opts)
}

// asValue makes an accumulator the value of its key.
func asValue[K, V any](result *KV[K, V], acc *V) { result.Value = *acc }

// Reduce folds the values of each key to one value of the same type. The fold must be associative, which local.Config.Check tests. It gets
// the values in their order. It may change the slices, maps and pointers' targets of its first argument and return them. But an
// element that it moves there from the second argument still points to what other records have: clone it, if the fold may change it later.
func Reduce[K, V any](in Dataset[KV[K, V]], fold func(V, V) V, opts ...Option) Dataset[KV[K, V]] {
	var own func(acc, v *V) // others may hold the slices of v, too
	if _, err := batch.CodecOf[V](); err == nil {
		own = batch.Owner[V]()
	}
	return aggregatePairs(in, aggregation[K, V, V, KV[K, V]]{
		op: "Reduce", given: fold != nil,
		must:   "the function must be associative, so that f(f(a, b), c) is f(a, f(b, c))",
		fold:   exec.Fold[V, V]{Add: exec.Reducing(fold, own), Merge: exec.Reducing(fold, nil)},
		finish: asValue[K, V],
	}, opts)
}

// Aggregate folds the values of each key with an aggregator.
func Aggregate[K, V, A, R any](in Dataset[KV[K, V]], agg Aggregator[V, A, R], opts ...Option) Dataset[KV[K, R]] {
	return aggregatePairs(in, aggregation[K, V, A, KV[K, R]]{
		op: "Aggregate", given: agg != nil, wrong: checkAccumulator[A](),
		must: "Merge must make of two accumulators what Add makes of the values of both (a sketch that approximates need not: leave the check off)",
		fold: exec.Fold[V, A]{
			Add:   exec.Each(func(acc *A, v V, _ bool) { agg.Add(acc, v) }),
			Merge: exec.Each(func(acc *A, other A, _ bool) { agg.Merge(acc, other) }),
		},
		finish: func(result *KV[K, R], acc *A) { result.Value = agg.Finish(*acc) },
	}, opts)
}

// checkAccumulator returns what is wrong with A as an accumulator. A record may have unexported fields, which are left out; an accumulator
// would lose what is in them. Some fields may be left out by their tag, as they can be caches, but not all.
func checkAccumulator[A any]() error {
	codec, err := batch.CodecOf[A]()
	if wrong, ok := errors.AsType[*batch.UnsupportedError](err); ok && wrong.Unexported {
		return &batch.UnsupportedError{Type: wrong.Type, Field: wrong.Field, Unexported: true,
			Why: "is not exported; export it, as an accumulator crosses the shuffle with its exported fields only, or give its type a codec with engine.RegisterCodec"}
	}
	if err != nil || codec.Schema().NumFields() > 0 {
		return nil // add reports what is wrong with any record
	}
	for f := range reflect.TypeFor[A]().Fields() {
		if f.Name != "_" {
			return fmt.Errorf("type %v: no field of the accumulator crosses the shuffle, so all results would be that of an empty one; "+
				"export %s, without the tag `fletch:\"-\"`", reflect.TypeFor[A](), f.Name)
		}
	}
	return nil
}

// Count returns each distinct record with the number of its occurrences.
func Count[T any](in Dataset[T], opts ...Option) Dataset[KV[T, int64]] {
	return aggregateKeys(in, "Count", exec.CountFold, asValue[T, int64], opts)
}

// Distinct returns each record once. It rebuilds the records from their keys, in which nil slices and maps equal empty ones, so these come
// out empty.
func Distinct[T any](in Dataset[T], opts ...Option) Dataset[T] {
	return aggregateKeys(in, "Distinct", exec.DistinctFold, func(*T, *exec.None) {}, opts)
}

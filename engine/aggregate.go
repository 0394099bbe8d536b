package engine

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/engine/internal/operator/check"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/plan"
)

// Aggregator folds the values of a key into an accumulator of type A, and the accumulator into a result. The zero value of A is the empty
// accumulator, which Merge must accept. [agg.Fold] makes an Aggregator a column of [Summarize].
//
// Accumulators cross the shuffle, so A must be a type that records can have. Add folds consecutive values of a key into
// an empty accumulator, and Merge then merges these accumulators in the order of the values. Add usually runs in the
// map tasks. If accumulators have maps that grow with the values, it runs after the shuffle instead, where its failure
// does not name a record. A field of A with the tag `fletch:"-"` is zero after the shuffle. It may be a cache that
// Merge and Finish rebuild, but the result must not depend on it.
//
// Add may keep its value, and Merge what the other accumulator points to.
//
// Merging two accumulators must give the same result as adding all their values to one. local.Config.Check tests that.
type Aggregator[V, A, R any] interface {
	Add(acc *A, v V)
	Merge(acc *A, other A)
	Finish(acc A) R
}

// aggregation is what all keyed folds have in common.
type aggregation struct {
	op       string
	must     string // a requirement on the fold, for the error of a run that checks it; empty if there is nothing to check
	wrong    error
	exact    bool // the fold gives the same result in any order and any grouping
	selects  bool // it returns one of its values, so it rounds no floats
	fold     aggregate.Fold
	acc, out reflect.Type
}

// aggregate adds the exchange of an aggregation. X says where keys and values are, and how results are finished.
func (in dataset) aggregate(a aggregation, x *aggregate.Keyed, opts []Option) dataset {
	x.Fold, x.In, x.Acc = a.fold, in.typ, a.acc
	moved, err := x.Compile()
	shuffle := plan.Shuffle{Partitioning: plan.ByHash, Combine: true, Ordered: true}
	if len(x.Key) == 0 {
		shuffle.Partitioning, shuffle.Partitions = plan.ByNothing, 1
	}
	out := in.exchange(a.op, a.out, a.order(), shuffle, opts, a.wrong, err)
	op := out.op()
	x.Node, x.Out = out.node, out.typ
	op.Moved, op.Reduces, op.Repeats = moved.Schema(), 1, true
	op.Groups = true
	op.Results = exec.Returned // by Finish
	op.Covers = x.Coverage()
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		s := aggregate.Combine(t, port, partitions, x)
		if t.Check && a.must != "" {
			s = check.Fold(t, x, s, a.must)
		}
		return s
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return aggregate.Pull(t, src, x, op.Exchange.Ordered, to)
	}
	return out
}

// order says what the fold does about the order of values.
func (a *aggregation) order() plan.Order {
	codec, err := batch.RowCodecOf(a.acc)
	switch {
	case a.exact:
		return plan.MakesOrder
	case err == nil && !a.selects && holdsFloats(codec.Schema().Fields()):
		return plan.Varies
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

// reducePairs folds the values of KVs into accumulators of the same type. The results are KVs, too.
func (in dataset) reducePairs(kv reflect.Type, a aggregation, opts []Option) dataset {
	value := kv.Field(1)
	a.acc, a.out = value.Type, kv
	return in.aggregateTo(kv.Field(0).Type, batch.KeyField{Offset: value.Offset, Type: value.Type}, a, opts)
}

// aggregateTo aggregates a field of records that begin with their key. The results are KVs of keys and accumulators.
func (in dataset) aggregateTo(keyType reflect.Type, value batch.KeyField, a aggregation, opts []Option) dataset {
	key := []batch.KeyField{{Type: keyType}}
	offset := a.out.Field(1).Offset
	finish := layout.Of(a.acc).Copy
	return in.aggregate(a, &aggregate.Keyed{
		Key: key, Value: value, OutKey: key, Finish: func(result, acc unsafe.Pointer) { finish(unsafe.Add(result, offset), acc) },
	}, opts)
}

// noValue is the value of records that are all key.
var noValue = batch.KeyField{Type: reflect.TypeFor[aggregate.None]()}

// Reduce folds the values of each key to one value of the same type:
//
//	byCountry := engine.KeyBy(sales, func(s sale) string { return s.Country })
//	totals := engine.Reduce(byCountry, func(a, b sale) sale { return sale{a.Country, a.Total.Add(b.Total)} })
//
// Each task may fold its own values before the shuffle, so the fold must be associative, which local.Config.Check tests.
// It gets the values in their order. It may change and return either argument.
//
// [Summarize] has the common aggregates ready, and its [agg.Fold] gives a result of another type than the values.
func Reduce[K, V any](in Dataset[KV[K, V]], fold func(V, V) V, opts ...Option) Dataset[KV[K, V]] {
	a := aggregation{op: "Reduce", fold: aggregate.Reducing(fold), must: reduceMust, wrong: given(fold != nil)}
	return Dataset[KV[K, V]]{d: in.d.reducePairs(reflect.TypeFor[KV[K, V]](), a, opts)}
}

const reduceMust = "the function must be associative, so that f(f(a, b), c) is f(a, f(b, c))"

// Count returns each distinct record with the number of its occurrences.
func Count[T any](in Dataset[T], opts ...Option) Dataset[KV[T, int64]] {
	a := aggregation{op: "Count", exact: true, fold: aggregate.CountFold, acc: reflect.TypeFor[int64](), out: reflect.TypeFor[KV[T, int64]]()}
	return Dataset[KV[T, int64]]{d: in.d.aggregateTo(reflect.TypeFor[T](), noValue, a, opts)}
}

// Distinct returns each record once. Records are compared as keys, so a nil slice or map equals an empty one. It comes out nil if it was nil
// in the record that is kept.
func Distinct[T any](in Dataset[T], opts ...Option) Dataset[T] {
	return Dataset[T]{d: in.d.distinct(reflect.TypeFor[T](), opts)}
}

func (in dataset) distinct(typ reflect.Type, opts []Option) dataset {
	key := []batch.KeyField{{Type: typ}}
	a := aggregation{op: "Distinct", exact: true, fold: aggregate.DistinctFold, acc: noValue.Type, out: typ}
	x := &aggregate.Keyed{Key: key, Value: noValue, OutKey: key, Finish: func(_, _ unsafe.Pointer) {}}
	if nils := fold.NilsOf(typ); nils != nil {
		a.fold, a.acc = nils.Fold(), reflect.TypeFor[string]()
		x.Value, x.Finish, x.FinishNeedsKey = key[0], nils.Restore, true
	}
	return in.aggregate(a, x, opts)
}

// DistinctBy returns one record for each key: the first one in the order of the input. To prefer some records, such as those of one
// input of a Union, give them a rank and use [Summarize] with [agg.MaxBy].
func DistinctBy[K, T any](in Dataset[T], key func(T) K, opts ...Option) Dataset[T] {
	kv := reflect.TypeFor[KV[K, T]]()
	pairs := in.d.keyBy("DistinctBy.key", kv, exec.Keying(key), reflect.ValueOf(key))
	a := aggregation{op: "DistinctBy", fold: aggregate.Reducing(func(first, _ T) T { return first })}
	a.selects, a.fold.Borrows = true, true
	firsts := pairs.reducePairs(kv, a, opts)
	value := exec.Mapping(func(kv KV[K, T]) T { return kv.Value })
	return Dataset[T]{d: firsts.project("DistinctBy.record", reflect.TypeFor[T](), value)}
}

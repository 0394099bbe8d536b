package engine

import (
	"iter"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/plan"
)

// KV is a key with a value, in the fields Key and Value.
type KV[K, V any] = batch.KV[K, V]

// Optional is a value that may be absent. Its field Valid says whether Value has one.
type Optional[T any] = batch.Optional[T]

// Pair returns a key with a value.
func Pair[K, V any](key K, value V) KV[K, V] { return KV[K, V]{Key: key, Value: value} }

// Some returns a value that is present.
func Some[T any](v T) Optional[T] { return batch.Some(v) }

// Option changes a keyed operator.
type Option func(*plan.Shuffle)

// Unordered says that the keys need not leave a keyed operator in increasing order. Their order is then arbitrary, but the same in every
// run.
func Unordered() Option { return func(x *plan.Shuffle) { x.Ordered = false } }

// exchange adds an operator that moves records between tasks. For the order, see narrow.
func exchange[U any](j *Job, input int, name string, order plan.Order, x plan.Shuffle, opts []Option, wrong ...error) Dataset[U] {
	for _, o := range opts {
		o(&x)
	}
	return add[U](j, &exec.Operator{Node: plan.Node{Kind: plan.Exchange, Op: name, Order: order, Inputs: []int{input}, Exchange: &x}}, wrong...)
}

// keyedTypes compiles what is moved and how keys are compared. Each task needs its own keyer.
func keyedTypes[K, V any]() (*batch.Codec[KV[K, V]], func() *batch.Keyer[K], error) {
	keyer, err := batch.KeyerOf[K]()
	if err != nil {
		return nil, nil, err
	}
	codec, err := batch.CodecOf[KV[K, V]]()
	return codec, keyer.Clone, err
}

// normalised is keyedTypes for an exchange whose keys are normalised before they are moved.
func normalised[K, V any]() (*batch.Codec[KV[string, V]], func() *batch.Keyer[K], error) {
	keyer, err := batch.KeyerOf[K]()
	if err != nil {
		return nil, nil, err
	}
	codec, err := batch.Normalised[K, V]()
	return codec, keyer.Clone, err
}

// feed feeds the elements of a user's sequence to out. A nil sequence is empty.
func feed[U any](t *exec.Task, node int, elements iter.Seq[U], out func(U) bool) (more bool) {
	if elements == nil {
		return true
	}
	for u := range elements {
		if !out(u) {
			return false
		}
		t.Enter(node)
	}
	return true
}

// GroupByKey calls f with each key and its values, in the order of the input, and returns everything that f yields. The values stream and
// can be ranged over once.
func GroupByKey[K, V, U any](in Dataset[KV[K, V]], f func(K, iter.Seq[V]) iter.Seq[U], opts ...Option) Dataset[U] {
	return groupByKey(in, "GroupByKey", f, opts)
}

func groupByKey[K, V, U any](in Dataset[KV[K, V]], name string, f func(K, iter.Seq[V]) iter.Seq[U], opts []Option) Dataset[U] {
	codec, keyer, err := keyedTypes[K, V]()
	op := exchange[U](in.job, in.node, name, plan.UsesOrder, plan.Shuffle{Partitioning: plan.ByHash, Ordered: true}, opts, err)
	j, node := in.job, op.node
	j.require(node, f != nil, "the function is nil")
	j.ops[node].Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return exec.Scatter(t, node, port, partitions, codec, keyer())
	}
	ordered := j.ops[node].Exchange.Ordered
	j.ops[node].Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		out := to.Consume.(func(U) bool)
		return exec.Group(t, node, src, codec, keyer(), ordered, func(k K, values iter.Seq[V]) bool {
			t.Enter(node)
			return feed(t, node, f(k, values), out)
		})
	}
	j.ops[node].Moved = schemaOf(codec)
	return op
}

// MapReduce has the form of the MapReduce paper (Dean and Ghemawat, OSDI 2004): mapper gives keys and values for each record, and reducer
// is called with each key and its values.
func MapReduce[T, K, V, U any](in Dataset[T], mapper func(T) iter.Seq2[K, V], reducer func(K, iter.Seq[V]) iter.Seq[U], opts ...Option) Dataset[U] {
	var pairs func(T) iter.Seq[KV[K, V]]
	if mapper != nil {
		pairs = func(rec T) iter.Seq[KV[K, V]] {
			return func(yield func(KV[K, V]) bool) {
				for k, v := range mapper(rec) {
					if !yield(Pair(k, v)) {
						return
					}
				}
			}
		}
	}
	return groupByKey(flatMap(in, "MapReduce.map", pairs), "MapReduce.reduce", reducer, opts)
}

package engine

import (
	"cmp"
	"iter"
	"reflect"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/group"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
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
func (in dataset) exchange(name string, out reflect.Type, order plan.Order, x plan.Shuffle, opts []Option, wrong ...error) dataset {
	for _, o := range opts {
		o(&x)
	}
	return in.job.add(&exec.Operator{Kind: plan.Exchange, Op: name, Order: order, Inputs: []int{in.node}, Exchange: &x}, out, wrong...)
}

// byKey returns records of a type with a key. The error says why they can't be shuffled by it.
func byKey(typ reflect.Type, key []batch.KeyField, valid []uintptr) (*keyed.Side, error) {
	if _, err := batch.RowKeyerOfFields(key); err != nil { // it explains more than an error about the records
		return nil, err
	}
	records, err := exec.TypeOf(typ)
	if err != nil {
		return nil, err
	}
	return keyed.NewSide(records, key, valid)
}

// keyOf returns the key of a KV.
func keyOf(kv reflect.Type) []batch.KeyField { return []batch.KeyField{{Type: kv.Field(0).Type}} }

// scatter adds an exchange that brings the records of a key together.
func (in dataset) scatter(name string, out reflect.Type, order plan.Order, side *keyed.Side, opts []Option, wrong ...error) dataset {
	d := in.exchange(name, out, order, plan.Shuffle{Partitioning: plan.ByHash, Ordered: true}, opts, wrong...)
	if side != nil {
		d.op().Moved = side.Type.Schema()
	}
	d.op().Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return keyed.Scatter(t, d.node, port, partitions, side)
	}
	return d
}

// GroupByKey calls f with each key and its values, in the order of the input, and returns everything that f yields. The values stream and
// can be ranged over once, but f may keep and change each. For a function that can fail, count or log, use [ProcessGroups].
func GroupByKey[K, V, U any](in Dataset[KV[K, V]], f func(K, iter.Seq[V]) iter.Seq[U], opts ...Option) Dataset[U] {
	kv := reflect.TypeFor[KV[K, V]]()
	out, _ := in.d.group("GroupByKey", kv, reflect.TypeFor[U](), grouper(f), given(f != nil), nil, opts)
	return Dataset[U]{d: out}
}

// GroupSorted is GroupByKey with each key's values in the given order: GroupSorted(clicks, sessions, Asc(click.time)). Equal values keep the
// order of the input. The values are sorted on disk if necessary, and stream, so a group may be larger than the memory. Use it for ranks,
// running totals, differences from the previous value, and sessions. For the first few values of each key, agg.Top is faster.
func GroupSorted[K, V, U any](in Dataset[KV[K, V]], f func(K, iter.Seq[V]) iter.Seq[U], orders ...Order[V]) Dataset[U] {
	by := criteriaOf(orders)
	wrong := cmp.Or(given(f != nil), by.check())
	out, _ := in.d.group("GroupSorted", reflect.TypeFor[KV[K, V]](), reflect.TypeFor[U](), grouper(f), wrong, by, nil)
	return Dataset[U]{d: out}
}

//go:noinline
func grouper[K, V, U any](f func(K, iter.Seq[V]) iter.Seq[U]) group.Grouper {
	return func(feed *exec.Feed) func(unsafe.Pointer, group.Values, group.Values) {
		yield := exec.Yielding[U](feed)
		return func(key unsafe.Pointer, values, _ group.Values) {
			if elements := f(*(*K)(key), group.Seq[V](values)); elements != nil {
				elements(yield)
			}
		}
	}
}

// group adds the exchange of a grouping. The values are sorted unless by is empty.
func (in dataset) group(
	name string, kv, typ reflect.Type, f group.Grouper, wrong error, by criteria, opts []Option,
) (dataset, *group.Operator) {
	side, err := byKey(kv, keyOf(kv), nil)
	out := in.scatter(name, typ, plan.UsesOrder, side, opts, err, wrong)
	op := out.op()
	op.Repeats, op.Results = true, exec.Lent
	op.Groups = true
	g := &group.Operator{Node: out.node, In: []*keyed.Side{side}, Out: out.typ, Call: f, Callback: "yield"}
	g.Ordered = op.Exchange.Ordered
	offset, columns := kv.Field(1).Offset, sync.OnceValue(by.columnsWithFields)
	order := func(t *exec.Task) held.Order { return held.NewOrder(t, out.node, columns(), offset) }
	if len(by) == 0 {
		serializeValues(g, 0, op, nil)
		op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error { return g.Run(t, to, src) }
		return out, g
	}
	serializeValues(g, 0, op, order)
	op.Given = []uint64{by.directions()}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		if serial := g.Serial[0]; serial != nil {
			return g.RunSorted(t, to, src, held.Order{Key: serial.SortKey})
		}
		return g.RunSorted(t, to, src, order(t))
	}
	return out, g
}

// serializeValues makes the exchange of a grouping's input move serialized values, unless they are flat. Order is nil
// unless the values are sorted.
func serializeValues(g *group.Operator, input int, exchange *exec.Operator, order func(*exec.Task) held.Order) {
	if g.In[input] == nil { // it has a mistake
		return
	}
	serial := exec.SerialValues(g.In[input].Type, order != nil)
	if serial == nil {
		return
	}
	side := g.In[input].With(serial.Moved)
	g.In[input], g.Serial[input] = side, serial
	exchange.Moved = side.Type.Schema()
	exchange.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		var key exec.SortKey
		if order != nil {
			key = order(t).Key
		}
		s := keyed.NewScatterer(t, exchange.ID, port, partitions, side)
		return serial.Collect(t, exchange.ID, key, s.Take, s.Finish)
	}
}

// CoGroup calls f with each key that is in either input, together with its values in both, and returns everything that f yields. Values are
// in the order of the input. An input without the key has no values. The values stream and can be ranged over once.
func CoGroup[K, V, W, U any](
	left Dataset[KV[K, V]], right Dataset[KV[K, W]], f func(K, iter.Seq[V], iter.Seq[W]) iter.Seq[U], opts ...Option,
) Dataset[U] {
	call := func(feed *exec.Feed) func(unsafe.Pointer, group.Values, group.Values) {
		yield := exec.Yielding[U](feed)
		return func(key unsafe.Pointer, vs, ws group.Values) {
			if elements := f(*(*K)(key), group.Seq[V](vs), group.Seq[W](ws)); elements != nil {
				elements(yield)
			}
		}
	}
	in := pairsOf(left.d, right.d, reflect.TypeFor[KV[K, V]](), reflect.TypeFor[KV[K, W]]())
	out, _ := in.coGroup("CoGroup", reflect.TypeFor[U](), call, f != nil, opts)
	return Dataset[U]{d: out}
}

// pairsOf returns two datasets of KVs as inputs with their keys.
func pairsOf(left, right dataset, leftKV, rightKV reflect.Type) inputs {
	return inputs{sides: [2]input{{left, leftKV, keyOf(leftKV), nil}, {right, rightKV, keyOf(rightKV), nil}}}
}

func (in inputs) coGroup(
	name string, typ reflect.Type, f group.Grouper, isGiven bool, opts []Option,
) (dataset, *group.Operator) {
	out, sides := in.addJoin(name, typ, plan.UsesOrder, opts)
	out.require(isGiven, "the function is nil")
	out.op().Results = exec.Lent
	out.op().Groups = true
	g := &group.Operator{Node: out.node, In: sides[:], Out: out.typ, Call: f, Callback: "yield"}
	g.Ordered = out.job.ops[out.op().Inputs[0]].Exchange.Ordered
	for i, exchange := range out.op().Inputs {
		serializeValues(g, i, out.job.ops[exchange], nil)
	}
	out.op().Join = func(t *exec.Task, left, right exec.Source, to exec.Stream) error { return g.Run(t, to, left, right) }
	return out, g
}

// MapReduce has the form of the MapReduce paper (Dean and Ghemawat, OSDI 2004): mapper gives keys and values for each record, and reducer
// is called with each key and its values. For functions that can fail, count or log, use [Process] and [ProcessGroups].
func MapReduce[T, K, V, U any](in Dataset[T], mapper func(T) iter.Seq2[K, V], reducer func(K, iter.Seq[V]) iter.Seq[U], opts ...Option) Dataset[U] {
	expand := func(feed *exec.Feed) func(unsafe.Pointer) {
		yield := exec.Yielding[KV[K, V]](feed)
		each := func(k K, v V) bool { return yield(KV[K, V]{Key: k, Value: v}) }
		return func(rec unsafe.Pointer) { mapper(*(*T)(rec))(each) }
	}
	kv := reflect.TypeFor[KV[K, V]]()
	mapped := in.d.flatMap("MapReduce.map", kv, expand, mapper != nil)
	wrong := given(reducer != nil)
	out, _ := mapped.group("MapReduce.reduce", kv, reflect.TypeFor[U](), grouper(reducer), wrong, nil, opts)
	return Dataset[U]{d: out}
}

package engine

import (
	"iter"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/plan"
)

// Joined holds the values of two records with the same key, one from each input.
type Joined[L, R any] struct {
	Left  L `fletch:"left"`
	Right R `fletch:"right"`
}

// Join returns each record of left with each record of right that has the same key. Keys are equal as in any keyed operator: NaN equals
// itself, -0 equals 0, and two Optionals without a value are equal, while SQL's nulls match nothing.
//
// In each partition, the smaller input is held in memory while the other one streams past it. If neither fits, both are spilled in buckets that do. If
// one input turns out to be small as a whole, each process builds one hash table from it, and the other input is not shuffled for the join.
// A key may have any number of records in both inputs. The result of any join has no defined order.
func Join[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[V, W]]] {
	return join(left, right, "Join", func(j *exec.Join[K, V, W], out func(KV[K, Joined[V, W]]) bool) {
		j.Pair = func(k *K, v *V, w *W) bool { return out(Pair(*k, Joined[V, W]{*v, *w})) }
	})
}

// LeftJoin is Join plus the records of left whose key is not in right.
func LeftJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[V, Optional[W]]]] {
	return join(left, right, "LeftJoin", func(j *exec.Join[K, V, W], out func(KV[K, Joined[V, Optional[W]]]) bool) {
		j.Pair = func(k *K, v *V, w *W) bool { return out(Pair(*k, Joined[V, Optional[W]]{*v, Some(*w)})) }
		j.LeftAlone = func(k K, v V) bool { return out(Pair(k, Joined[V, Optional[W]]{Left: v})) }
	})
}

// RightJoin is Join plus the records of right whose key is not in left.
func RightJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[Optional[V], W]]] {
	return join(left, right, "RightJoin", func(j *exec.Join[K, V, W], out func(KV[K, Joined[Optional[V], W]]) bool) {
		j.Pair = func(k *K, v *V, w *W) bool { return out(Pair(*k, Joined[Optional[V], W]{Some(*v), *w})) }
		j.RightAlone = func(k K, w W) bool { return out(Pair(k, Joined[Optional[V], W]{Right: w})) }
	})
}

// FullJoin is Join plus the records of each input whose key is not in the other one.
func FullJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[Optional[V], Optional[W]]]] {
	return join(left, right, "FullJoin", func(j *exec.Join[K, V, W], out func(KV[K, Joined[Optional[V], Optional[W]]]) bool) {
		j.Pair = func(k *K, v *V, w *W) bool {
			return out(Pair(*k, Joined[Optional[V], Optional[W]]{Some(*v), Some(*w)}))
		}
		j.LeftAlone = func(k K, v V) bool { return out(Pair(k, Joined[Optional[V], Optional[W]]{Left: Some(v)})) }
		j.RightAlone = func(k K, w W) bool { return out(Pair(k, Joined[Optional[V], Optional[W]]{Right: Some(w)})) }
	})
}

// SemiJoin returns each record of left whose key is in right, once.
func SemiJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, V]] {
	return join(left, right, "SemiJoin", func(j *exec.Join[K, V, W], out func(KV[K, V]) bool) {
		j.Matched = func(k K, v V) bool { return out(Pair(k, v)) }
	})
}

// AntiJoin returns each record of left whose key is not in right.
func AntiJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, V]] {
	return join(left, right, "AntiJoin", func(j *exec.Join[K, V, W], out func(KV[K, V]) bool) {
		j.LeftAlone = func(k K, v V) bool { return out(Pair(k, v)) }
	})
}

// CoGroup calls f with each key that is in either input, together with its values in both, and returns everything that f yields. Values are
// in the order of the input. An input without the key has no values. The values stream and can be ranged over once.
func CoGroup[K, V, W, U any](
	left Dataset[KV[K, V]], right Dataset[KV[K, W]], f func(K, iter.Seq[V], iter.Seq[W]) iter.Seq[U], opts ...Option,
) Dataset[U] {
	out := pair(left, right, "CoGroup", plan.UsesOrder, opts, func(p pairing[K, V, W], out func(U) bool) error {
		groups := exec.CoGroup[K, V, W]{Node: p.node, Left: p.left, Right: p.right, Keyer: p.keyer, Ordered: p.ordered}
		return groups.Run(p.task, p.lefts, p.rights, func(k K, vs iter.Seq[V], ws iter.Seq[W]) bool {
			p.task.Enter(p.node)
			return feed(p.task, p.node, f(k, vs, ws), out)
		})
	})
	left.job.require(out.node, f != nil, "the function is nil")
	return out
}

// join adds a join. Want says which records it emits to out.
func join[K, V, W, U any](
	left Dataset[KV[K, V]], right Dataset[KV[K, W]], name string, want func(j *exec.Join[K, V, W], out func(U) bool),
) Dataset[U] {
	of := func(p pairing[K, V, W], out func(U) bool) *exec.Join[K, V, W] {
		j := &exec.Join[K, V, W]{Node: p.node, Left: p.left, Right: p.right, Keyer: p.keyer}
		want(j, out)
		return j
	}
	out := pair(left, right, name, plan.LosesOrder, []Option{Unordered()}, func(p pairing[K, V, W], out func(U) bool) error {
		return of(p, out).Run(p.task, p.lefts, p.rights)
	})
	leftCodec, keyer, errLeft := keyedTypes[K, V]()
	rightCodec, _, errRight := keyedTypes[K, W]()
	if errLeft != nil || errRight != nil {
		return out // the exchanges have reported it
	}
	op := left.job.ops[out.node]
	op.Lookup = lookups(want)
	op.Probe = func(t *exec.Task, input int, to exec.Stream) exec.Stream {
		j := of(pairing[K, V, W]{task: t, node: op.ID, left: leftCodec, right: rightCodec, keyer: keyer}, to.Consume.(func(U) bool))
		if input == 0 {
			return j.ProbeRight(t, op.Inputs[1])
		}
		return j.ProbeLeft(t, op.Inputs[0])
	}
	return out
}

// lookups returns the inputs of a join that each task may read whole. That is possible if each record of the other input is seen by one
// task only.
func lookups[K, V, W, U any](want func(j *exec.Join[K, V, W], out func(U) bool)) (inputs []int) {
	var j exec.Join[K, V, W]
	want(&j, nil)
	if j.Matched == nil && j.LeftAlone == nil {
		inputs = append(inputs, 0)
	}
	if j.RightAlone == nil {
		inputs = append(inputs, 1)
	}
	return inputs
}

// pairing is one partition of two datasets, whose records a node reads together by key.
type pairing[K, V, W any] struct {
	task          *exec.Task
	node          int
	lefts, rights exec.Source
	left          *batch.Codec[KV[K, V]]
	right         *batch.Codec[KV[K, W]]
	keyer         func() *batch.Keyer[K]
	ordered       bool
}

// pair adds the two exchanges that bring the records of a key together, and the node that reads both.
func pair[K, V, W, U any](
	left Dataset[KV[K, V]], right Dataset[KV[K, W]], name string, order plan.Order, opts []Option,
	run func(p pairing[K, V, W], out func(U) bool) error,
) Dataset[U] {
	lefts := scatter(left, name+".left", opts)
	rights := scatter(right, name+".right", opts)
	op := &exec.Operator{Node: plan.Node{Kind: plan.Join, Op: name, Order: order, Inputs: []int{lefts.node, rights.node}}}
	out := add[U](left.job, op)
	left.job.require(op.ID, right.job == left.job, "its two datasets belong to different jobs")
	_, keyer, err := keyedTypes[K, V]()
	if err != nil {
		return out // the exchanges have reported it
	}
	ordered := left.job.ops[lefts.node].Exchange.Ordered
	op.Join = func(t *exec.Task, l, r exec.Source, to exec.Stream) error {
		return run(pairing[K, V, W]{t, op.ID, l, r, lefts.codec, rights.codec, keyer, ordered}, to.Consume.(func(U) bool))
	}
	return out
}

// scatter adds the exchange that brings the records of a key together, for a node that reads two exchanges.
func scatter[K, V any](in Dataset[KV[K, V]], name string, opts []Option) Dataset[KV[K, V]] {
	codec, keyer, err := keyedTypes[K, V]()
	out := exchange[KV[K, V]](in.job, in.node, name, plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByHash, Ordered: true}, opts, err)
	op := in.job.ops[out.node]
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return exec.Scatter(t, out.node, port, partitions, codec, keyer())
	}
	op.Moved = schemaOf(codec)
	return out
}

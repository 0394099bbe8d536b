package exec

import (
	"unsafe"

	"fletch/engine/batch"
)

// Join joins two partitions of records with keys. The functions take the results. A function that is nil is not needed, and one that
// returns false wants no more. They are called in an unspecified order, which depends on which input is in memory.
type Join[K, V, W any] struct {
	Node  int
	Left  *batch.Codec[batch.KV[K, V]]
	Right *batch.Codec[batch.KV[K, W]]
	Keyer func() *batch.Keyer[K] // returns a new one

	Pair       func(k *K, v *V, w *W) bool // takes each left record with each right record of its key; must not change them
	Matched    func(k K, v V) bool         // takes each left record whose key is on the right
	LeftAlone  func(k K, v V) bool         // takes each left record whose key is not on the right
	RightAlone func(k K, w W) bool         // takes each right record whose key is not on the left
}

// joinOutputs are the functions of a Join for an algorithm that has one input in memory, the build side, and streams the other
// one, the probe side.
type joinOutputs[K, B, P any] struct {
	pair                     func(*K, *P, *B) bool
	probeMatched, probeAlone func(K, P) bool
	buildMatched, buildAlone func(K, B) bool
}

// buildRight returns the functions for a join with the right input in memory.
func (j *Join[K, V, W]) buildRight() joinOutputs[K, W, V] {
	return joinOutputs[K, W, V]{pair: j.Pair, probeMatched: j.Matched, probeAlone: j.LeftAlone, buildAlone: j.RightAlone}
}

// buildLeft returns the functions for a join with the left input in memory.
func (j *Join[K, V, W]) buildLeft() joinOutputs[K, V, W] {
	o := joinOutputs[K, V, W]{probeAlone: j.RightAlone, buildMatched: j.Matched, buildAlone: j.LeftAlone}
	if j.Pair != nil {
		o.pair = func(k *K, w *W, v *V) bool { return j.Pair(k, v, w) }
	}
	return o
}

// Run joins two sources. It reads both in turn, always from the one that has read less, until one of them ends. That is the
// smaller one. It stays in memory, and the other one streams past a table of its keys. If the share has no room for that, both
// are sorted and merged.
func (j *Join[K, V, W]) Run(t *Task, left, right Source) error {
	l, r := &joinInput{task: t, memory: t.Share, src: left}, &joinInput{task: t, memory: t.Share, src: right}
	defer l.release()
	defer r.release()
	for !l.ended && !r.ended {
		fill := r.fill
		if l.bytes < r.bytes {
			fill = l.fill
		}
		switch granted, err := fill(); {
		case err != nil:
			return err
		case !granted:
			return j.merge(t, l, r)
		}
	}
	if r.ended && r.takeTable() {
		return joinByHash(t, j.Keyer(), r, l, j.Right, j.Left, j.buildRight())
	}
	if l.ended && l.takeTable() {
		return joinByHash(t, j.Keyer(), l, r, j.Left, j.Right, j.buildLeft())
	}
	return j.merge(t, l, r)
}

// merge joins two inputs that are too large for the share.
func (j *Join[K, V, W]) merge(t *Task, l, r *joinInput) error {
	keyer := j.Keyer()
	m := &mergeJoin{
		task: t, node: j.Node, keyer: keyer.Rows(), left: mergeInput{typ: typeOf(j.Left)}, right: mergeInput{typ: typeOf(j.Right)},
		matched: byAddress(j.Matched), leftAlone: byAddress(j.LeftAlone), rightAlone: byAddress(j.RightAlone),
	}
	if j.Pair != nil {
		var shown K
		exact := keyer.Exact()
		m.pair = func(encoded []byte, left, right unsafe.Pointer) bool {
			kv := (*batch.KV[K, V])(left)
			if shown = kv.Key; !exact { // as in a hash join
				shown = keyer.Decode(string(encoded))
			}
			return j.Pair(&shown, &kv.Value, &(*batch.KV[K, W])(right).Value)
		}
	}
	return m.join(l, r)
}

// byAddress returns a function of a Join for records by their addresses. It is nil if f is.
func byAddress[K, V any](f func(K, V) bool) func(rec unsafe.Pointer) bool {
	if f == nil {
		return nil
	}
	return func(rec unsafe.Pointer) bool {
		kv := (*batch.KV[K, V])(rec)
		return f(kv.Key, kv.Value)
	}
}

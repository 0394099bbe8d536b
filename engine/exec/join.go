package exec

import "fletch/engine/batch"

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
// are split into buckets that fit.
func (j *Join[K, V, W]) Run(t *Task, left, right Source) error {
	_, err := j.run(t, left, right)
	return err
}

// run is Run, and returns false if no more results are wanted.
func (j *Join[K, V, W]) run(t *Task, left, right Source) (more bool, err error) {
	l, r := &joinInput{task: t, memory: t.Share, src: left}, &joinInput{task: t, memory: t.Share, src: right}
	defer l.release()
	defer r.release()
	keyer := j.Keyer()
	hash := func(side int, build *joinInput, probe Source, chunk bool) (bool, error) {
		if side == leftSide {
			return joinByHash(t, keyer, build, probe, j.Left, j.Right, j.buildLeft(), chunk)
		}
		out := j.buildRight()
		if chunk {
			out.pair = nil // the chunks of the left side have made them
		}
		return joinByHash(t, keyer, build, probe, j.Right, j.Left, out, chunk)
	}
	granted, err := fillBoth(l, r)
	switch {
	case err != nil:
		return false, err
	case granted && r.ended && r.takeTable():
		return hash(rightSide, r, l, false)
	case granted && l.ended && l.takeTable():
		return hash(leftSide, l, r, false)
	default:
		types := [2]*recordType{typeOf(j.Left), typeOf(j.Right)}
		return (&graceJoin{task: t, keyer: keyer.Rows(), types: types, hash: hash, rightAlone: j.RightAlone != nil}).run(l, r)
	}
}

package group

import (
	"iter"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// CoGroupOf groups one or two sources, and calls f with each key.
func CoGroupOf[K, V any](t *exec.Task, codec *batch.Codec[batch.KV[K, V]], ordered bool, f func(K, iter.Seq[V], iter.Seq[V]), srcs ...exec.Source) error {
	g := Operator{In: []*keyed.Side{optest.SideOf(codec), optest.SideOf(codec)}, Out: optest.TypeFor[int64](), Ordered: ordered, Call: func(*exec.Feed) func(unsafe.Pointer, Values, Values) {
		return func(key unsafe.Pointer, left, right Values) { f(*(*K)(key), Seq[V](left), Seq[V](right)) }
	}}
	return g.Run(t, exec.Stream{}, srcs...)
}

// GroupOf groups a source, and calls f with each key.
func GroupOf[K, V any](t *exec.Task, src exec.Source, codec *batch.Codec[batch.KV[K, V]], ordered bool, f func(K, iter.Seq[V])) error {
	return CoGroupOf(t, codec, ordered, func(key K, values, _ iter.Seq[V]) { f(key, values) }, src)
}

package local_test

import (
	"fletch/engine"
	"fletch/engine/agg"
)

// sameKey is the condition of a join of KVs.
func sameKey[K, V, W any](l *engine.KV[K, V], r *engine.KV[K, W]) engine.Match {
	return engine.Equal(&l.Key, &r.Key)
}

// leftKey is the result of a join of KVs that needs only the key.
func leftKey[K, V, R any](l engine.KV[K, V], _ R) K { return l.Key }

// aggregate aggregates the values of each key with one column, such as agg.Sum.
func aggregate[K, V, R any](
	in engine.Dataset[engine.KV[K, V]], column func(into *R, of *V) agg.Column, opts ...engine.Option,
) engine.Dataset[engine.KV[K, R]] {
	return engine.Summarize(in, func(kv *engine.KV[K, V], r *engine.KV[K, R]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &kv.Key), column(&r.Value, &kv.Value)}
	}, opts...)
}

// sumByKey adds up the values of each key.
func sumByKey[K any, V agg.Number](in engine.Dataset[engine.KV[K, V]]) engine.Dataset[engine.KV[K, V]] {
	return aggregate(in, agg.Sum[V])
}

// foldByKey folds the values of each key with an aggregator.
func foldByKey[K, V, A, R any](
	in engine.Dataset[engine.KV[K, V]], with engine.Aggregator[V, A, R],
) engine.Dataset[engine.KV[K, R]] {
	return aggregate(in, func(into *R, of *V) agg.Column { return agg.Fold(into, of, with) })
}

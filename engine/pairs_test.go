package engine_test

import (
	"fletch/engine"
	"fletch/engine/agg"
)

// sameKey is the condition of a join of KVs.
func sameKey[K, V, W any](l *engine.KV[K, V], r *engine.KV[K, W]) engine.Match {
	return engine.Equal(&l.Key, &r.Key)
}

// joinedKeys returns the key of each pair of records with the same key.
func joinedKeys[K, V any](left, right engine.Dataset[engine.KV[K, V]]) engine.Dataset[K] {
	return engine.JoinOn(left, right, sameKey, func(l, _ engine.KV[K, V]) K { return l.Key })
}

// byKey aggregates the values of each key with one column, such as agg.Sum.
func byKey[K, V, R any](
	in engine.Dataset[engine.KV[K, V]], column func(into *R, of *V) agg.Column,
) engine.Dataset[engine.KV[K, R]] {
	return engine.Summarize(in, func(kv *engine.KV[K, V], r *engine.KV[K, R]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &kv.Key), column(&r.Value, &kv.Value)}
	})
}

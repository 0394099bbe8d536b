package aggregate

import (
	"reflect"
	"unsafe"

	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// KeyedFor returns the exchange that folds KVs of K and V to KVs of K and A. If V is None, its records are the keys.
func KeyedFor[K, V, A any](fold Fold) *Keyed {
	key := []batch.KeyField{{Type: reflect.TypeFor[K]()}}
	x := &Keyed{
		Fold: fold, In: optest.TypeFor[K](), Key: key, Value: batch.KeyField{Type: reflect.TypeFor[V]()}, Acc: reflect.TypeFor[A](),
		Out: optest.TypeFor[batch.KV[K, A]](), OutKey: key, Finish: func(result, acc unsafe.Pointer) { (*batch.KV[K, A])(result).Value = *(*A)(acc) },
	}
	if x.Value.Type != reflect.TypeFor[None]() {
		x.In, x.Value.Offset = optest.TypeFor[batch.KV[K, V]](), unsafe.Offsetof(batch.KV[K, V]{}.Value)
	}
	optest.Must(x.Compile())
	return x
}

// concat joins strings in their order. An accumulator of one value is a view of a batch.
var concat = Fold{
	Add:   Each(func(acc *string, v string, _ bool) { *acc += "," + v }),
	Merge: Each(func(acc *string, other string, _ bool) { *acc += other }),
}

// sizes is an accumulator without pointers.
type sizes struct{ Longest, Count int64 }

// longest keeps the length of the longest value and the number of values.
var longest = Fold{
	Add: Each(func(acc *sizes, v string, _ bool) {
		acc.Longest, acc.Count = max(acc.Longest, int64(len(v))), acc.Count+1
	}),
	Merge: Each(func(acc *sizes, other sizes, _ bool) {
		acc.Longest, acc.Count = max(acc.Longest, other.Longest), acc.Count+other.Count
	}),
}

// normalised returns records with normalised keys.
func normalised[K, A any](keyer *batch.Keyer[K], records []batch.KV[K, A]) []batch.KV[string, A] {
	out := make([]batch.KV[string, A], len(records))
	for i, kv := range records {
		out[i] = batch.KV[string, A]{Key: string(keyer.Append(nil, &kv.Key)), Value: kv.Value}
	}
	return out
}

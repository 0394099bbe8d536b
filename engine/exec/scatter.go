package exec

import (
	"unsafe"

	"fletch/engine/batch"
)

// RoundRobin returns the stream that distributes records over the partitions round-robin. Each split or partition of the input begins at a
// different one, so that inputs with few records each are spread too.
func RoundRobin[T any](t *Task, node int, port Port, codec *batch.Codec[T], partitions int) Stream {
	e := newEncoder(t, node, port, typeOf(codec))
	e.flushOnLoaded()
	next := uint32(t.Ordinal % partitions)
	return Stream{Consume: func(rec T) bool {
		e.parts = append(e.parts, next)
		if next++; next == uint32(partitions) {
			next = 0
		}
		put(e, rec)
		return true
	}, Finish: e.finish}
}

// Scatter returns the stream that sends records to the partitions of their keys' hashes, without combining them.
func Scatter[K, V any](t *Task, node int, port Port, partitions int, codec *batch.Codec[batch.KV[K, V]], keyer *batch.Keyer[K]) Stream {
	out := newBatcher(t, node, port, codec.Rows())
	var keys batch.Vector
	var seen frequent
	return collect(t, vectorRows, func(recs []batch.KV[K, V]) bool {
		keyer.Normalise(&keys, &recs[0].Key, unsafe.Sizeof(recs[0]), len(recs))
		seen.add(&keys)
		out.partition(&keys, partitions)
		t.check(out.addRows(unsafe.Pointer(&recs[0]), len(recs)))
		return true
	}, func() error {
		reportFrequent(t, node, &seen, keyer)
		return out.write()
	})
}

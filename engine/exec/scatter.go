package exec

import (
	"unsafe"

	"fletch/engine/batch"
)

// RoundRobin returns the stream that distributes records over the partitions round-robin. Each split or partition of the input begins at a
// different one, so that inputs with few records each are spread too.
func RoundRobin(t *Task, node int, port Port, typ *Type, partitions int) Stream {
	out := newBatcher(t, node, port, typ.codec)
	next := uint32(t.Ordinal % partitions)
	return collectExactly(t, typ, out, func(n int) {
		for range n {
			out.parts = append(out.parts, next)
			if next++; next == uint32(partitions) {
				next = 0
			}
		}
	})
}

// Scatter returns the stream that sends records to the partitions of their keys' hashes, without combining them.
func Scatter(t *Task, node int, port Port, partitions int, in *Side) Stream {
	out, keyer := newBatcher(t, node, port, in.Type.codec), in.newKeyer()
	var keys batch.Vector
	var seen frequent
	return collect(t, node, in.Type, func(first unsafe.Pointer, n int) {
		keyer.normalise(&keys, first, n)
		seen.add(&keys)
		out.partition(&keys, partitions)
		t.check(out.addRows(first, n))
	}, func() error {
		reportFrequent(t, node, &seen, in.fields)
		return out.write()
	})
}

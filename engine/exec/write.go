package exec

import "github.com/apache/arrow/go/v15/arrow"

// Sink returns the stream that writes records to the port of a node in the order in which they come.
func Sink(t *Task, node int, port Port, typ *Type) Stream {
	b := NewBatcher(t, node, port, typ.codec)
	return collectExactly(t, typ, b, func(int) {})
}

// Keep returns the stream that writes records to an exchange that keeps them in their order.
func Keep(t *Task, node int, port Port, typ *Type) Stream {
	out, partition := NewBatcher(t, node, port, typ.codec), uint32(t.KeptPartition(node))
	return collectExactly(t, typ, out, func(n int) {
		for range n {
			out.Assign(partition)
		}
	})
}

// RoundRobin returns the stream that distributes records over the partitions round-robin. Each split or partition of the input begins at a
// different one, so that inputs with few records each are spread too.
func RoundRobin(t *Task, node int, port Port, typ *Type, partitions int) Stream {
	out := NewBatcher(t, node, port, typ.codec)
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

// WriteBatches returns the stream that writes the batches of Rebatch to the port of a node.
func WriteBatches(t *Task, node int, port Port) Stream {
	return Stream{Batches: func(rec arrow.Record) error {
		t.metrics.RowsOut += rec.NumRows()
		t.EnterMany(node)
		return t.WithOperator(port.Write(rec, nil))
	}}
}

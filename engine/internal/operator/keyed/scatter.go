package keyed

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// Scatter returns the stream that sends records to the partitions of their keys' hashes, without combining them.
func Scatter(t *exec.Task, node int, port exec.Port, partitions int, in *Side) exec.Stream {
	out, keyer := exec.NewBatcher(t, node, port, in.Type.Codec()), in.NewKeyer()
	var keys batch.Vector
	var seen Frequent
	return exec.Collect(t, node, in.Type, func(first unsafe.Pointer, n int) {
		keyer.Normalise(&keys, first, n)
		seen.Add(&keys)
		out.Partition(&keys, partitions)
		t.AbortOn(out.AddRows(first, n))
	}, func() error {
		ReportFrequent(t, node, &seen, in.Fields, (*batch.RowKeyer).Clone)
		return out.Write()
	})
}

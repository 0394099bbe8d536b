package sorting

import (
	"fmt"
	"unsafe"

	"fletch/engine/exec"
)

// WriteChosen returns the stream that writes each record to the partition that a function of the job chooses.
func WriteChosen(
	t *exec.Task, node int, port exec.Port, typ *exec.Type, partitions int, choose func(rec unsafe.Pointer) int,
) exec.Stream {
	return writeEach(t, node, port, typ, func(rec unsafe.Pointer) uint32 {
		t.Enter(node)
		chosen := choose(rec)
		if chosen < 0 || chosen >= partitions {
			err := fmt.Errorf("the function chooses partition %d, but must return a number from 0 to %d",
				chosen, partitions-1)
			t.AbortOn(t.BlameFunction(err, nil))
		}
		return uint32(chosen)
	})
}

// writeEach returns the stream that writes each record to its partition. A failure of the function names the record.
func writeEach(
	t *exec.Task, node int, port exec.Port, typ *exec.Type, partition func(rec unsafe.Pointer) uint32,
) exec.Stream {
	out := exec.NewBatcher(t, node, port, typ.Codec())
	s := exec.Collect(t, node, typ, func(first unsafe.Pointer, n int) { t.AbortOn(out.AddRows(first, n)) }, out.Write)
	return exec.Stream{Finish: s.Finish, Consume: func(v exec.Vector) bool {
		for i, row := range v.Rows {
			t.Advance()
			t.SetRow(int(row))
			out.Assign(partition(typ.Values(v.First).At(i)))
		}
		return s.Consume(v)
	}}
}

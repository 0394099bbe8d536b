package sequence

import (
	"unsafe"

	"fletch/engine/exec"
)

// position is that of the record that the root is passing on, counted from the start of the run. It stays zero unless records can be quarantined.
type position struct{ current int64 }

// Track prepares the reading side of an exchange for Enumerate. Quarantined records never reach that operator, but must keep their numbers:
// those of other records would otherwise change between two passes.
func Track(exchange *exec.Operator) {
	pull := exchange.Pull
	exchange.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		if t.MaxFailed > 0 {
			at, consume, next := exec.StateOf[position](t.RunState()), to.Consume, int64(0)
			to.Consume = t.Each(exchange.Out, func(one exec.Vector) bool {
				at.current, next = next, next+1
				return consume(one)
			})
		}
		return pull(t, src, to)
	}
}

// Enumerate returns the stream that pairs each record of the sequence with its position. The pairs are KVs of type out.
func (s *Sequence) Enumerate(t *exec.Task, node int, in, out *exec.Type, to exec.Stream) exec.Stream {
	start, value := s.index(t).starts[t.Ordinal], out.Type.Field(1).Offset
	root, next := exec.StateOf[position](t.RunState()), int64(0)
	exec.RestoreOnFailure(t, &next)
	return exec.Map(t, node, in, out, exec.MappingRows(in, out.Size, func(pair, rec unsafe.Pointer) {
		next = max(next, root.current)
		*(*int64)(pair) = start + next
		in.Copy(unsafe.Add(pair, value), rec)
		next++
	}), to)
}

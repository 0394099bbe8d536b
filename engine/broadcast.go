package engine

import (
	"iter"

	"fletch/engine/exec"
	"fletch/engine/plan"
)

// Broadcast calls f with each record of in and with all records of small, in the order of small's parts. It returns everything that f
// yields. It is for lookup tables: every task keeps all of small in memory, so in is not shuffled. All calls in a task get the same slice.
// f must not change it, and may keep its records. Small may be computed from in, which is then read twice.
func Broadcast[T, B, U any](in Dataset[T], small Dataset[B], f func(rec T, small []B) iter.Seq[U]) Dataset[U] {
	moved := exchange[B](in.job, small.node, "Broadcast.small", plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1}, nil)
	side := in.job.ops[moved.node]
	side.Moved = schemaOf(moved.codec)
	side.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return exec.RoundRobin(t, side.ID, port, moved.codec, partitions)
	}
	out := narrow[T, U](in, "Broadcast", plan.KeepsOrder, f != nil, func(t *exec.Task, node int, to exec.Stream) exec.Stream {
		var all []B
		known := false
		whole := func() []B {
			if !known {
				all, known = exec.ReadSideInput(t, side.ID, moved.codec), true
			}
			return all
		}
		stream := exec.FlatMap(t, node, func(rec T) iter.Seq[U] { return f(rec, whole()) }, to)
		if t.Check {
			return exec.CheckSideInput[T](t, node, stream, whole)
		}
		return stream
	})
	in.job.ops[out.node].Sides = []int{side.ID}
	in.job.require(out.node, small.job == in.job, "the small dataset belongs to another job")
	return out
}

package engine

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Process calls f for each record, together with the task that runs it. Use it for everything that can fail, count or log. It returns what
// f emits. An error fails the job, with the operator and the record in its message. Only f itself may call emit: if f starts goroutines, it
// collects their results and emits them before it returns.
func Process[T, U any](in Dataset[T], f func(t *Task, rec T, emit func(U)) error) Dataset[U] {
	return Dataset[U]{d: in.d.process("Process", reflect.TypeFor[U](), f != nil, func(t *Task, feed *exec.Feed) func(unsafe.Pointer) {
		yield := exec.Yielding[U](feed)
		emit := func(u U) { yield(u) }
		return func(rec unsafe.Pointer) {
			if err := f(t, *(*T)(rec), emit); err != nil {
				feed.Fail(err)
			}
		}
	})}
}

func (in dataset) process(name string, typ reflect.Type, isGiven bool, f func(t *Task, feed *exec.Feed) func(unsafe.Pointer)) dataset {
	return in.withTask(name, typ, plan.KeepsOrder, isGiven, func(task *Task, out dataset, to exec.Stream) exec.Stream {
		expand := func(feed *exec.Feed) func(unsafe.Pointer) { return f(task, feed) }
		return exec.FlatMap(task.task, out.node, "emit", in.typ, out.typ, expand, to)
	}).calling(exec.Lent)
}

// Process2 is Process with two outputs, such as the records that pass a test and the reasons why others don't. It returns what f passes to
// first, and what it passes to second. For each record, f may call both any number of times.
func Process2[T, A, B any](in Dataset[T], f func(t *Task, rec T, first func(A), second func(B)) error) (Dataset[A], Dataset[B]) {
	typ := reflect.TypeFor[either[A, B]]()
	both := in.d.process("Process2", typ, f != nil, func(t *Task, feed *exec.Feed) func(unsafe.Pointer) {
		first, second := emitters[A, B](feed)
		return func(rec unsafe.Pointer) {
			if err := f(t, *(*T)(rec), first, second); err != nil {
				feed.Fail(err)
			}
		}
	})
	return Dataset[A]{d: both.branch("Process2.first", typ, 1)}, Dataset[B]{d: both.branch("Process2.second", typ, 2)}
}

// either is a record for one of two outputs.
type either[A, B any] struct {
	Field  exec.Branch
	First  A
	Second B
}

// emitters returns the functions that feed records of type either.
func emitters[A, B any](feed *exec.Feed) (first func(A), second func(B)) {
	yield := exec.Yielding[either[A, B]](feed)
	first = func(a A) { yield(either[A, B]{Field: 1, First: a}) }
	second = func(b B) { yield(either[A, B]{Field: 2, Second: b}) }
	return first, second
}

// branch returns one field of the records, which are of type either, that have it set.
func (in dataset) branch(name string, typ reflect.Type, index uint8) dataset {
	field := typ.Field(int(index))
	return in.narrow(name, field.Type, plan.KeepsOrder, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		selected := exec.NewOutput(t, out.node, out.typ, to)
		return exec.Stream{Consume: func(v exec.Vector) bool {
			for i, row := range v.Rows {
				if rec := in.typ.Values(v.First).At(i); *(*uint8)(rec) == index && !selected.Add(unsafe.Add(rec, field.Offset), row) {
					return false
				}
			}
			return selected.Flush()
		}}
	})
}

// ProcessBatch is Process for a function that takes n consecutive records at a time, such as a model. A batch is smaller at the end of a
// task's input, or if it reaches 8 MiB. The records are copies, as after a shuffle, which f may change and keep. If f fails, it is called
// again with single records, to find the one that is to blame.
func ProcessBatch[T, U any](in Dataset[T], n int, f func(t *Task, recs []T, emit func(U)) error) Dataset[U] {
	return Dataset[U]{d: in.d.processBatch(reflect.TypeFor[U](), n, f != nil, func(t *Task, feed *exec.Feed) func(unsafe.Pointer, int) {
		yield := exec.Yielding[U](feed)
		emit := func(u U) { yield(u) }
		return func(first unsafe.Pointer, n int) {
			if err := f(t, unsafe.Slice((*T)(first), n), emit); err != nil {
				feed.Fail(err)
			}
		}
	})}
}

func (in dataset) processBatch(typ reflect.Type, n int, isGiven bool, f func(*Task, *exec.Feed) func(unsafe.Pointer, int)) dataset {
	out := in.withTask("ProcessBatch", typ, plan.UsesOrder, isGiven, func(task *Task, out dataset, to exec.Stream) exec.Stream {
		expand := func(feed *exec.Feed) func(unsafe.Pointer, int) { return f(task, feed) }
		return exec.ProcessBatch(task.task, out.node, int(out.op().Given[0]), in.typ, out.typ, expand, to)
	})
	out.op().Role, out.op().Given = plan.RoleBatches, []uint64{uint64(n)}
	out.op().Results = exec.Lent
	out.require(n >= 1, "the size of a batch, %d, is below 1", n)
	return out
}

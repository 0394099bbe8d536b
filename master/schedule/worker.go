package schedule

import (
	"cmp"
	"container/heap"
	"slices"

	"fletch/internal/base/plan"
)

// worker is a worker that the Scheduler knows.
type worker struct {
	Kind
	universal bool
	id        string
	slots     int
	noExtra   bool
	running   int        // attempts that fill a slot
	ahead     []*attempt // those of them that startAhead has started, and for which no slot has become free; the oldest first
	calling   int        // attempts that make calls
	index     int        // among the free workers, or notInHeap

	labelled int    // attempts that fill a slot and ask for labels
	occupied int64  // bytes of memory: see queue.occupies
	claim    *claim // nil if there is none
}

const notInHeap = -1

func (w *worker) free() int { return w.slots - w.running }

// hasLabelledSlot reports whether labels allow another task. One often stands for a device, whose memory the kernel can't divide. So tasks that
// ask for labels never exceed the slots.
func (w *worker) hasLabelledSlot(n plan.Needs) bool {
	return len(n.Labels) == 0 || w.labelled < w.slots
}

// hasBytes reports whether the memory allows another task, if the worker meets its needs.
func (w *worker) hasBytes(bytes int64) bool {
	return bytes == 0 || w.MemoryBytes == 0 || w.occupied == 0 || w.occupied+bytes <= w.MemoryBytes
}

// compare puts the worker with the most free slots first, then the one with the fewest labels.
func (w *worker) compare(v *worker) int {
	if order := cmp.Or(v.free()-w.free(), len(w.Labels)-len(v.Labels)); order != 0 {
		return order
	}
	return cmp.Compare(w.id, v.id)
}

// leastBusy returns the first worker by compare that matches, or nil.
func leastBusy(workers []*worker, matches func(*worker) bool) (best *worker) {
	for _, w := range workers {
		if (best == nil || w.compare(best) < 0) && matches(w) {
			best = w
		}
	}
	return best
}

func (w *worker) freeSlot(of *attempt) {
	w.running--
	w.ahead = slices.DeleteFunc(w.ahead, func(a *attempt) bool { return a == of })
	w.ahead = w.ahead[max(len(w.ahead)-max(-w.free(), 0), 0):]
}

// freeWorkers is a heap of the workers with free slots, by compare.
type freeWorkers []*worker

// update moves a worker within the heap after its slots or attempts have changed.
func (f *freeWorkers) update(w *worker) {
	switch free := w.free() > 0; {
	case free && w.index == notInHeap:
		heap.Push(f, w)
	case free:
		heap.Fix(f, w.index)
	case w.index != notInHeap:
		heap.Remove(f, w.index)
	}
}

// first returns the worker with the most free slots that matches, or nil.
func (f *freeWorkers) first(matches func(*worker) bool) *worker {
	if f.Len() > 0 && matches((*f)[0]) {
		return (*f)[0]
	}
	return leastBusy(*f, matches)
}

func (f freeWorkers) Len() int { return len(f) }

func (f freeWorkers) Swap(i, j int) {
	f[i], f[j] = f[j], f[i]
	f[i].index, f[j].index = i, j
}

func (f freeWorkers) Less(i, j int) bool { return f[i].compare(f[j]) < 0 }

// Push implements heap.Interface.
func (f *freeWorkers) Push(x any) {
	w := x.(*worker)
	w.index = len(*f)
	*f = append(*f, w)
}

// Pop implements heap.Interface.
func (f *freeWorkers) Pop() any {
	last := (*f)[len(*f)-1]
	last.index = notInHeap
	*f = (*f)[:len(*f)-1]
	return last
}

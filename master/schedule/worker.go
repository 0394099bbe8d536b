package schedule

import (
	"cmp"
	"container/heap"
	"slices"
)

// worker is a worker that the Scheduler knows.
type worker struct {
	id      string
	slots   int
	noExtra bool
	running int        // attempts that fill a slot
	ahead   []*attempt // those of them that startAhead has started, and for which no slot has become free; the oldest first
	calling int        // attempts that make calls
	index   int        // among the free workers, or notInHeap
}

const notInHeap = -1

func (w *worker) free() int { return w.slots - w.running }

func (w *worker) freeSlot(of *attempt) {
	w.running--
	w.ahead = slices.DeleteFunc(w.ahead, func(a *attempt) bool { return a == of })
	w.ahead = w.ahead[max(len(w.ahead)-max(-w.free(), 0), 0):]
}

// freeWorkers is a heap of the workers with free slots: the one with the most first, then by ID.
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
	var passed []*worker
	var found *worker
	for f.Len() > 0 && found == nil {
		if w := (*f)[0]; matches(w) {
			found = w
		} else {
			passed = append(passed, heap.Pop(f).(*worker))
		}
	}
	for _, w := range passed {
		f.update(w)
	}
	return found
}

func (f freeWorkers) Len() int { return len(f) }

func (f freeWorkers) Swap(i, j int) {
	f[i], f[j] = f[j], f[i]
	f[i].index, f[j].index = i, j
}

func (f freeWorkers) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(f[j].free(), f[i].free()), cmp.Compare(f[i].id, f[j].id)) < 0
}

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

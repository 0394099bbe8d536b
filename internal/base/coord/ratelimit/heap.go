package ratelimit

import (
	"cmp"
	"container/heap"
	"time"
)

// entry is the place of a value in an ordered queue: by time, then by rank.
type entry[T any] struct {
	value *T
	at    time.Duration
	rank  uint64
	in    *ordered[T] // nil if it is in no queue
	index int
}

// move puts the entry into a queue, or moves it within the queue.
func (e *entry[T]) move(to *ordered[T], at time.Duration) {
	e.remove()
	e.at, e.in = at, to
	heap.Push(to, e)
}

func (e *entry[T]) remove() {
	if e.in != nil {
		heap.Remove(e.in, e.index)
		e.in = nil
	}
}

// ordered is a heap.
type ordered[T any] []*entry[T]

// first returns the time of the first entry, or never.
func (o ordered[T]) first() time.Duration {
	if len(o) == 0 {
		return never
	}
	return o[0].at
}

const never = time.Duration(1<<63 - 1)

func (o ordered[T]) Len() int { return len(o) }

func (o ordered[T]) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(o[i].at, o[j].at), cmp.Compare(o[i].rank, o[j].rank)) < 0
}

func (o ordered[T]) Swap(i, j int) {
	o[i], o[j] = o[j], o[i]
	o[i].index, o[j].index = i, j
}

// Push implements heap.Interface.
func (o *ordered[T]) Push(x any) {
	e := x.(*entry[T])
	e.index = len(*o)
	*o = append(*o, e)
}

// Pop implements heap.Interface.
func (o *ordered[T]) Pop() any {
	n := len(*o) - 1
	last := (*o)[n]
	(*o)[n], *o = nil, (*o)[:n]
	return last
}

package coro

import (
	"container/heap"
	"math/rand/v2"
	"slices"
	"time"
)

// timeSlice is how long a coroutine keeps priority over the others in its queue. What it has begun, such as a table, is in the caches and
// takes memory, and each other coroutine that begins meanwhile takes as much again.
const timeSlice = time.Second

// ring is a first-in-first-out queue.
type ring[T comparable] struct {
	items []T // its length is a power of two, or zero
	head  int
	count int
}

func (r *ring[T]) push(v T) {
	if r.count == len(r.items) {
		r.grow()
	}
	r.items[(r.head+r.count)&(len(r.items)-1)] = v
	r.count++
}

// unshift adds v as the oldest item.
func (r *ring[T]) unshift(v T) {
	if r.count == len(r.items) {
		r.grow()
	}
	r.head = (r.head - 1) & (len(r.items) - 1)
	r.items[r.head] = v
	r.count++
}

func (r *ring[T]) grow() {
	items := make([]T, max(8, 2*len(r.items)))
	n := copy(items, r.items[r.head:])
	copy(items[n:], r.items[:r.head])
	r.items, r.head = items, 0
}

// pop removes the oldest item. With a generator it removes a random item, and the oldest takes its place.
func (r *ring[T]) pop(random *rand.Rand) T {
	mask := len(r.items) - 1
	at := r.head
	if random != nil {
		at = (r.head + random.IntN(r.count)) & mask
	}
	var none T
	v := r.items[at]
	r.items[at] = r.items[r.head]
	r.items[r.head] = none
	r.head = (r.head + 1) & mask
	r.count--
	return v
}

// remove removes v, which must be in the queue. The items before it keep their order.
func (r *ring[T]) remove(v T) {
	mask := len(r.items) - 1
	var moved T
	for at := r.head; ; at = (at + 1) & mask {
		moved, r.items[at] = r.items[at], moved
		if moved == v {
			break
		}
	}
	r.head = (r.head + 1) & mask
	r.count--
}

// stageQueue holds the ready coroutines of one stage of one job.
type stageQueue struct {
	job   *job
	stage int
	live  int // coroutines of the stage, ready or not; the last one to end removes the queue
	ready ring[*Coroutine]
}

// job is the unit of fairness: jobs share the runners equally.
type job struct {
	name   string
	queues []*stageQueue // by stage, the latest first
	// cancelled holds ready coroutines that have to unwind. They go before all stages, as the later stages may always have work.
	cancelled ring[*Coroutine]
	ready     int   // coroutines in queues and in cancelled
	used      int64 // virtual runtime, nanoseconds
	index     int   // in runQueue.heap, while ready > 0
}

// stage returns the queue of a stage. It creates the queue if there is none.
func (j *job) stage(stage int) *stageQueue {
	i, found := slices.BinarySearchFunc(j.queues, stage, func(q *stageQueue, stage int) int { return stage - q.stage })
	if !found {
		j.queues = slices.Insert(j.queues, i, &stageQueue{job: j, stage: stage})
	}
	return j.queues[i]
}

// runQueue holds the ready coroutines of all jobs.
type runQueue struct {
	jobs map[string]*job // those with live coroutines
	heap jobHeap         // those with ready coroutines; the least used first
	// floor is the greatest virtual runtime of any job at the time when it was picked, and a picked job has the least of all. A job that
	// enters the heap is raised to the floor, so it gets no credit for the time that it was away. It can't be far above the floor: since it
	// was picked, it has used at most one turn on each runner.
	floor int64
}

// join adds a new coroutine and returns its queue.
func (q *runQueue) join(name string, stage int) *stageQueue {
	j := q.jobs[name]
	if j == nil {
		j = &job{name: name}
		q.jobs[name] = j
	}
	queue := j.stage(stage)
	queue.live++
	return queue
}

// leave removes a coroutine that has ended.
func (q *runQueue) leave(queue *stageQueue) {
	queue.live--
	if queue.live > 0 {
		return
	}
	j := queue.job
	j.queues = slices.DeleteFunc(j.queues, func(other *stageQueue) bool { return other == queue })
	if len(j.queues) == 0 {
		delete(q.jobs, j.name)
	}
}

// push adds a ready coroutine. One that was interrupted keeps priority over the others in its queue until its time slice is used up. A
// cancelled one goes before all others of its job.
func (q *runQueue) push(c *Coroutine, goesOn bool) {
	j := c.queue.job
	switch {
	case goesOn && c.cancelled() != nil:
		j.cancelled.push(c)
	case goesOn && c.used < timeSlice.Nanoseconds():
		c.queue.ready.unshift(c)
	default:
		c.used = 0
		c.queue.ready.push(c)
	}
	j.ready++
	if j.ready == 1 {
		j.used = max(j.used, q.floor)
		heap.Push(&q.heap, j)
	}
}

// promote moves a coroutine from the queue of its stage to the front of its job.
func (q *runQueue) promote(c *Coroutine) {
	c.queue.ready.remove(c)
	c.queue.job.cancelled.push(c)
}

// pop returns the coroutine whose turn it is, or nil. It searches the stages of a job one by one, as there are few.
func (q *runQueue) pop(random *rand.Rand) *Coroutine {
	if len(q.heap) == 0 {
		return nil
	}
	j := q.heap[0]
	q.floor = max(q.floor, j.used)
	j.ready--
	if j.ready == 0 {
		heap.Pop(&q.heap)
	}
	if j.cancelled.count > 0 {
		return j.cancelled.pop(random)
	}
	for _, queue := range j.queues {
		if queue.ready.count > 0 {
			return queue.ready.pop(random)
		}
	}
	panic("coro: a job in the heap has no ready coroutine")
}

// charge adds time that a coroutine has used, at least a nanosecond. So jobs take turns even if the clock stands still.
func (q *runQueue) charge(c *Coroutine, nanos int64) {
	j := c.queue.job
	c.used += max(nanos, 1)
	j.used += max(nanos, 1)
	if j.ready > 0 {
		heap.Fix(&q.heap, j.index)
	}
}

// jobHeap is a heap.Interface that keeps job.index up to date.
type jobHeap []*job

func (h jobHeap) Len() int           { return len(h) }
func (h jobHeap) Less(i, k int) bool { return h[i].used < h[k].used }

func (h jobHeap) Swap(i, k int) {
	h[i], h[k] = h[k], h[i]
	h[i].index, h[k].index = i, k
}

func (h *jobHeap) Push(x any) {
	j := x.(*job)
	j.index = len(*h)
	*h = append(*h, j)
}

func (h *jobHeap) Pop() any {
	n := len(*h) - 1
	last := (*h)[n]
	*h = slices.Delete(*h, n, n+1)
	return last
}

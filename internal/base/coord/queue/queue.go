// Package queue passes items from goroutines that must not wait to one goroutine that handles them.
package queue

import (
	"context"
	"sync"
)

// Queue holds items until they are taken, in the order in which they were put. It has no size limit: its users limit what
// they put. It is safe for concurrent use.
type Queue[T any] struct {
	ready chan struct{} // capacity 1: there was a Put or Close since the last receive; never closed
	mu    struct {
		sync.Mutex
		items  []T
		closed bool
	}
}

// New returns an empty queue.
func New[T any]() *Queue[T] { return &Queue[T]{ready: make(chan struct{}, 1)} }

// Put appends items, and returns how many are waiting now. After Close it drops them.
func (q *Queue[T]) Put(items ...T) (waiting int) {
	q.mu.Lock()
	if !q.mu.closed {
		q.mu.items = append(q.mu.items, items...)
	}
	waiting = len(q.mu.items)
	q.mu.Unlock()
	q.signal()
	return waiting
}

// Len returns how many items are waiting.
func (q *Queue[T]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.mu.items)
}

// Close refuses further items. Those that are waiting can still be taken.
func (q *Queue[T]) Close() {
	q.mu.Lock()
	q.mu.closed = true
	q.mu.Unlock()
	q.signal()
}

func (q *Queue[T]) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// Ready fires after Put and Close. It may fire once for several of them, and when the items are taken already.
func (q *Queue[T]) Ready() <-chan struct{} { return q.ready }

// Take returns all waiting items without waiting for more.
func (q *Queue[T]) Take() []T {
	items, _ := q.take()
	return items
}

func (q *Queue[T]) take() (items []T, closed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	items, q.mu.items = q.mu.items, nil
	return items, q.mu.closed
}

// Wait waits until there are items and returns them all. It returns none once the queue is closed and empty, or ctx has
// ended.
func (q *Queue[T]) Wait(ctx context.Context) []T {
	for {
		if items, closed := q.take(); len(items) > 0 || closed {
			return items
		}
		select {
		case <-q.ready:
		case <-ctx.Done():
			return nil
		}
	}
}

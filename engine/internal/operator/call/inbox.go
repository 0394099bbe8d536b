package call

import (
	"slices"
	"sync"

	"fletch/engine/coro"
)

// inbox is where calls that have ended wait for the task's coroutine.
type inbox struct {
	sync.Mutex
	ended  []*call
	woken  bool
	parked *coro.Future[struct{}] // nil unless the coroutine waits
}

// put adds a call, unless it is nil, and wakes the coroutine.
func (b *inbox) put(c *call) {
	b.Lock()
	if c != nil {
		b.ended = append(b.ended, c)
	}
	parked := b.parked
	b.woken, b.parked = true, nil
	b.Unlock()
	if parked != nil {
		parked.Complete(struct{}{}, nil)
	}
}

func (b *inbox) wake() { b.put(nil) }

// await parks the coroutine until it has been woken, and returns the calls that have ended.
func (b *inbox) await(c *coro.Coroutine) ([]*call, error) {
	b.Lock()
	if !b.woken {
		parked := new(coro.Future[struct{}])
		b.parked = parked
		b.Unlock()
		if _, err := coro.Await(c, parked); err != nil {
			return nil, err
		}
		b.Lock()
	}
	defer b.Unlock()
	ended := slices.Clone(b.ended)
	clear(b.ended)
	b.ended, b.woken = b.ended[:0], false
	return ended, nil
}

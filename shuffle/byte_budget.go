package shuffle

import "sync"

// byteBudget limits a number of bytes in memory.
type byteBudget struct {
	mu struct {
		sync.Mutex
		limit int64
		used  int64
	}
}

// set changes the limit. Bytes taken beyond the new limit stay taken until they are returned.
func (c *byteBudget) set(limit int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.limit = limit
}

// take takes n bytes if the limit allows it.
func (c *byteBudget) take(n int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.used+n > c.mu.limit {
		return false
	}
	c.mu.used += n
	return true
}

// give returns n bytes. A negative n takes them, even beyond the limit.
func (c *byteBudget) give(n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.used -= n
}

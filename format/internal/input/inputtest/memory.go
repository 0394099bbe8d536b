// Package inputtest provides what a task provides, for tests of the formats.
package inputtest

import (
	"math"
	"sync"

	"fletch/format/internal/input"
	"fletch/internal/base/data/budget"
)

// Memory grants up to Limit bytes.
type Memory struct {
	Limit int64
	Slow  bool // TryHold always fails

	mu         sync.Mutex
	used, peak int64
}

var _ input.Memory = (*Memory)(nil)

// Ample returns memory that grants everything.
func Ample() *Memory { return &Memory{Limit: math.MaxInt64} }

// TryHold implements input.Memory.
func (m *Memory) TryHold(n int64) bool { return !m.Slow && m.hold(n) }

func (m *Memory) hold(n int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n > m.Limit-m.used {
		return false
	}
	m.used += n
	m.peak = max(m.peak, m.used)
	return true
}

// Hold implements input.Memory. It does not wait, because nothing else uses the memory.
func (m *Memory) Hold(n int64) error {
	if m.hold(n) {
		return nil
	}
	return &budget.TooLargeError{Bytes: m.Used() + n, Share: m.Limit}
}

// Drop implements input.Memory.
func (m *Memory) Drop(n int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.used -= n
}

// Used returns what is held.
func (m *Memory) Used() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.used
}

// Peak returns the largest number of bytes held at the same time.
func (m *Memory) Peak() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.peak
}

package input

import (
	"errors"
	"fmt"

	"fletch/fault"
	"fletch/internal/base/data/budget"
)

// Memory is the task's share of memory. Buffers that are not small are taken from it.
type Memory interface {
	// TryHold takes n bytes if they are available now. TryHold and Drop may be called from any goroutine.
	TryHold(n int64) bool
	// Hold takes n bytes and waits for them. It must be called on the task's coroutine.
	Hold(n int64) error
	// Drop returns n bytes.
	Drop(n int64)
}

// smallBytes is the size up to which a buffer is not counted.
const smallBytes = 1 << 20

// Hold is the memory that one buffer has taken. Only one goroutine may use it at a time.
type Hold struct {
	memory Memory
	bytes  int64
}

// NewHold returns the hold of a buffer that does not exist yet.
func NewHold(m Memory) *Hold { return &Hold{memory: m} }

// Grow takes the memory that a buffer of the given size needs in addition to what is held. If that is not available
// now, it takes nothing and returns the missing bytes, which Await can take.
func (h *Hold) Grow(size int) (missing int64) {
	n := int64(size) - smallBytes - h.bytes
	if n > 0 && !h.memory.TryHold(n) {
		return n
	}
	h.bytes += max(n, 0)
	budget.CollectBeforeGrowth(n)
	return 0
}

// Need is Grow for the reads of an Ahead. These return its error, and are repeated once the memory has been taken.
func (h *Hold) Need(size int, purpose string) error {
	if missing := h.Grow(size); missing > 0 {
		return h.Shortage(missing, purpose)
	}
	return nil
}

// Shortage returns the error of Need, for a read that has called Grow itself.
func (h *Hold) Shortage(missing int64, purpose string) error { return &shortage{h, missing, purpose} }

// shortage is the error of Need. It has the arguments of Await.
type shortage struct {
	hold    *Hold
	missing int64
	purpose string
}

func (s *shortage) Error() string { return s.purpose + ", memory is missing" }

// Await takes n bytes and waits for them. It must be called on the task's coroutine. If the task can never get that
// much, the error begins with purpose.
func (h *Hold) Await(n int64, purpose string) error {
	if n == 0 {
		return nil
	}
	err := h.memory.Hold(n)
	if err == nil {
		h.bytes += n
		return nil
	}
	if tooLarge, ok := errors.AsType[*budget.TooLargeError](err); ok {
		return fault.WithClass(fault.User, fmt.Errorf("%s, %w", purpose, tooLarge))
	}
	return err
}

// Expect waits until the task has room for a buffer of the given size and two copies, or knows that it never will. It takes nothing. A reader
// calls it before a record's buffer grows, so that it holds little while it waits for a loan.
func (h *Hold) Expect(size int) error {
	n := 3*int64(size-smallBytes) - h.bytes
	if n <= 0 {
		return nil
	}
	err := h.memory.Hold(n)
	if err == nil {
		h.memory.Drop(n)
	} else if _, tooLarge := errors.AsType[*budget.TooLargeError](err); tooLarge {
		return nil
	}
	return err
}

// Shrink returns what a buffer of the given size does not need.
func (h *Hold) Shrink(size int) {
	keep := min(h.bytes, max(int64(size)-smallBytes, 0))
	h.memory.Drop(h.bytes - keep)
	h.bytes = keep
}

// Release returns everything that is held.
func (h *Hold) Release() { h.Shrink(0) }

// ReadSize returns how much to read after a text of the given size that does not contain a whole record. It doubles the
// text, but stops once the record is known to be longer than most, which is an error. It returns at least n.
func ReadSize(n, size, most int) int { return max(n, min(size, most+2-size)) }

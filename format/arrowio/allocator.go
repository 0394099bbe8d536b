package arrowio

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/arrowconv"
	"fletch/format/internal/input"
)

// allocator takes the memory of batches from the task's share before it allocates. Arrow's interface can refuse only by panicking. The memory is
// on the Go heap and is never reused, because user code may keep strings that point into it.
type allocator struct {
	hold     *input.Hold // for the largest two batches in succession
	kept     int         // bytes of the file's schema and dictionaries
	previous int         // bytes of the last batch, which the task may still use
	used     int         // bytes of the current batch
	missing  int64       // what the hold lacks; the current batch can't be read
}

// least is the minimum to request when memory is short, because each request rereads the batch.
const least = 8 << 20

// begin begins a new batch, or the same again if memory was missing.
func (a *allocator) begin() {
	if a.missing == 0 {
		a.previous = a.used
	}
	a.used, a.missing = 0, 0
}

// keep retains the current batch's allocations beyond the batch, and returns their size.
func (a *allocator) keep() int {
	n := a.used
	a.kept, a.used = a.kept+n, 0
	return n
}

func (a *allocator) take(n int) {
	if n < 0 {
		panic(fmt.Sprintf("a buffer of %d bytes", n))
	}
	if missing := a.hold.Grow(a.kept + a.previous + a.used + n); missing > 0 {
		a.missing = max(missing, least)
		panic("memory is missing")
	}
	a.used += n
}

// Allocate implements memory.Allocator.
func (a *allocator) Allocate(size int) []byte {
	a.take(size)
	return memory.DefaultAllocator.Allocate(size)
}

// Reallocate implements memory.Allocator.
func (a *allocator) Reallocate(size int, b []byte) []byte {
	if size > len(b) {
		a.take(size - len(b))
	}
	return memory.DefaultAllocator.Reallocate(size, b)
}

// Free implements memory.Allocator.
func (a *allocator) Free(b []byte) { a.used = max(a.used-len(b), 0) }

// catchPanic calls f and turns a panic into an error. Both the library and this package panic at damaged files, and so does package arrowconv.
func catchPanic(f func() error) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *arrowconv.Error: // the file is not damaged
			err = p
		default:
			err = fmt.Errorf("%v", p)
		}
	}()
	return f()
}

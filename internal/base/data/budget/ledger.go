package budget

import (
	"fmt"
	"sync"

	"fletch/internal/base/text/units"
)

const (
	// MaxReserved is the most that one resource or program may declare. Sums of such numbers don't overflow.
	MaxReserved = 1 << 44
	// The engine keeps an eighth of the memory, and at least leastEngineBytes, however much is reserved.
	leastEnginePart, leastEngineBytes = 8, 64 << 20
)

// Ledger divides the memory of a process between the engine and what a job reserves for its resources and programs. A reservation is never
// refused, because a model can't spill and a worker's memory changes with its other jobs. It may be used from any goroutine. The zero value
// has no memory, and tells nobody of changes.
type Ledger struct {
	mu       sync.Mutex
	total    int64
	reserved int64
	external int64 // the part of reserved that other processes use
	apply    func(engineBytes, processBytes int64)
}

// SetTotal sets the memory. It calls apply now and after each change, with what is left for the engine, and for this process as a whole.
func (l *Ledger) SetTotal(bytes int64, apply func(engineBytes, processBytes int64)) {
	l.mu.Lock()
	l.total, l.apply = bytes, apply
	l.mu.Unlock()
	l.add(0, false)
}

// Reserve takes bytes from the engine until release is called, once. External says that other processes use them.
func (l *Ledger) Reserve(bytes int64, external bool) (release func()) {
	l.add(bytes, external)
	return func() { l.add(-bytes, external) }
}

func (l *Ledger) add(bytes int64, external bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reserved += bytes; external {
		l.external += bytes
	}
	if l.apply != nil {
		engine := l.total - min(l.reserved, l.mostLocked())
		l.apply(engine, engine+l.reserved-l.external)
	}
}

func (l *Ledger) mostLocked() int64 {
	return max(l.total-max(l.total/leastEnginePart, leastEngineBytes), 0)
}

// Room returns how much can be reserved within the memory, and how much of that is still free.
func (l *Ledger) Room() (most, free int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mostLocked(), l.mostLocked() - l.reserved
}

// Warning returns a text for the user if the reservations exceed the memory, and otherwise an empty one.
func (l *Ledger) Warning() string {
	most, free := l.Room()
	if free >= 0 {
		return ""
	}
	return fmt.Sprintf("resources and programs declare %s, but the job's memory has room for only %s of them, so it uses more than it was given: "+
		"raise --memory (on a cluster, the workers' --memory)", units.Memory(most-free), units.Memory(most))
}

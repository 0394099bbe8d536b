package machine

import (
	"os"
	"runtime/debug"
	"sync"
)

// LeastMemory is the smallest memory budget of a process that runs tasks.
const LeastMemory = 64 << 20

// DefaultMemory returns the budget of a process if none is set: half of the memory that it may use.
func DefaultMemory() int64 { return max(Memory()/2, LeastMemory) }

// ample is the budget from which on there is usually memory to spare.
const ample = 1 << 30

// heap is what LimitHeap has set up. The ballast is made once and kept, because memory of an older heap may have been in use.
var heap struct {
	sync.Mutex
	ballast  []byte // nil until a budget is ample
	pointers bool   // see ExpectPointers
}

// LimitHeap sets the limit of the garbage collector, which keeps the resident memory within a few MiB of it. It also
// sets how often the collector runs below the limit. With an ample budget, it leaves memory for other processes: most
// of the heap consists of tables and blocks without pointers, so collecting twice as often as by default saves a third
// of the heap for a few percent of a core. Without a ballast, a small heap would be collected for every few batches that
// pass through it. A small budget is used up in any case, so the collector runs mainly at the limit, which takes half
// the time.
func LimitHeap(bytes int64) {
	heap.Lock()
	defer heap.Unlock()
	switch {
	case os.Getenv("GOGC") != "":
	case bytes < ample || heap.pointers:
		debug.SetGCPercent(200)
	default:
		debug.SetGCPercent(50)
		if heap.ballast == nil {
			heap.ballast = prepareHeap(bytes)
		}
	}
	debug.SetMemoryLimit(bytes + int64(len(heap.ballast)))
}

// codeBytes is about how much of a job's program is resident. The collector does not count it.
const codeBytes = 20 << 20

// LimitProcess is LimitHeap for a limit that includes the program. Near LeastMemory, the heap can't spare that much.
func LimitProcess(bytes int64) {
	LimitHeap(bytes)
	debug.SetMemoryLimit(debug.SetMemoryLimit(-1) - min(codeBytes, max(bytes-LeastMemory, 0)/3))
}

// ExpectPointers says that the heap will consist of goroutines and their objects, as when a job has thousands of connections. Collecting
// such a heap often takes a fifth of the processor time. Without LimitHeap, the collector is left alone.
func ExpectPointers() {
	heap.Lock()
	defer heap.Unlock()
	if heap.pointers = true; heap.ballast != nil {
		debug.SetGCPercent(200)
	}
}

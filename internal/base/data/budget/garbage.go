package budget

import (
	"runtime"
	"runtime/metrics"
)

// CollectBefore runs the garbage collector if that many more bytes would take the heap beyond its limit. By itself, the collector starts
// just below the limit, and a few large allocations are faster than it is.
func CollectBefore(bytes int64) {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(heap)
	used, limit := int64(heap[0].Value.Uint64()), int64(heap[1].Value.Uint64())
	if bytes > limit/16 && used+bytes > limit-limit/8 { // the limit also covers stacks and the runtime's own memory
		runtime.GC()
	}
}

// CollectBeforeGrowth is CollectBefore for a buffer that is about to grow by n bytes. The buffer is copied, and so is what it holds.
func CollectBeforeGrowth(n int64) {
	const smallBytes, copies = 2 << 20, 4
	if n > smallBytes {
		CollectBefore(copies * n)
	}
}

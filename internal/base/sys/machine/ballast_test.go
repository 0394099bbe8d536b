//go:build !purego

package machine

import (
	"runtime"
	"runtime/debug"
	"testing"

	"fletch/internal/base/sys/platform"
)

// TestBallast checks that a heap with little in it is collected seldom.
func TestBallast(t *testing.T) {
	limit, percent := debug.SetMemoryLimit(-1), debug.SetGCPercent(100)
	defer func() {
		debug.SetMemoryLimit(limit)
		debug.SetGCPercent(percent)
	}()
	t.Setenv("GOGC", "")
	LimitHeap(ample)
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range 200 {
		passing = make([]byte, 1<<20)
	}
	runtime.ReadMemStats(&after)
	if n := after.NumGC - before.NumGC; n > 20 { // without the ballast there are about 100
		t.Errorf("%d collections while 200 MiB passed through an empty heap", n)
	}
}

var passing []byte // on the heap

// The second call gets the pages of the first one, which the runtime takes for used.
func TestAdviceTouchesNoMemory(t *testing.T) {
	const hugeBytes = 128 << 20
	before := platform.PeakMemory()
	for range 2 {
		adviseHugePages(hugeBytes)
		runtime.GC()
	}
	if grown := platform.PeakMemory() - before; grown > hugeBytes/2 {
		t.Errorf("the peak has grown by %d bytes", grown)
	}
}

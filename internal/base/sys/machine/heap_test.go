package machine

import (
	"runtime/debug"
	"testing"
)

// TestLimitHeap checks that a percentage set by the user is not changed, and that the limit does not include the ballast.
func TestLimitHeap(t *testing.T) {
	limit, percent := debug.SetMemoryLimit(-1), debug.SetGCPercent(100)
	defer func() {
		debug.SetMemoryLimit(limit)
		debug.SetGCPercent(percent)
	}()
	for _, c := range []struct {
		bytes int64
		gogc  string
		want  int
	}{{64 << 20, "", 200}, {1 << 30, "", 50}, {64 << 20, "70", 70}, {1 << 40, "70", 70}} {
		t.Setenv("GOGC", c.gogc)
		debug.SetGCPercent(70)
		LimitHeap(c.bytes)
		if have := debug.SetGCPercent(70); have != c.want {
			t.Errorf("of %d bytes with GOGC=%q, the percentage is %d, want %d", c.bytes, c.gogc, have, c.want)
		}
		if have := debug.SetMemoryLimit(-1) - int64(len(heap.ballast)); have != c.bytes {
			t.Errorf("without the ballast, the limit is %d, want %d", have, c.bytes)
		}
	}
}

func TestExpectPointers(t *testing.T) {
	limit, percent := debug.SetMemoryLimit(-1), debug.SetGCPercent(100)
	defer func() {
		debug.SetMemoryLimit(limit)
		debug.SetGCPercent(percent)
		heap.pointers = false
	}()
	t.Setenv("GOGC", "")
	LimitHeap(ample)
	ExpectPointers()
	at := debug.SetGCPercent(70)
	LimitHeap(2 * ample)
	if later := debug.SetGCPercent(70); at != 200 || later != 200 {
		t.Errorf("the percentage is %d, and %d with another limit", at, later)
	}
}

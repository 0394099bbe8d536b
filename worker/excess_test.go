package worker

import "testing"

// TestCodeDoesNotKillAnExecutor has the sizes, in MiB, of an executor with a share of 192 MiB and a plugin that is fully resident.
func TestCodeDoesNotKillAnExecutor(t *testing.T) {
	for _, c := range []struct {
		heap, mapped int64
		tooLarge     bool
	}{{192, 90, false}, {282, 0, true}, {192, 500, true}} {
		executor := &child{resident: (c.heap + c.mapped) << 20, mapped: c.mapped << 20}
		if got := executor.excess(192<<20) > 0; got != c.tooLarge {
			t.Errorf("%+v: too large is %v", c, got)
		}
	}
}

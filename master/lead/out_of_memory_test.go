package lead

import (
	"testing"
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/master/state"
)

// TestOutOfMemory has a task with a single try, which only a kill on the largest worker uses up.
func TestOutOfMemory(t *testing.T) {
	killed := &api.Error{Class: uint32(fault.User), Message: "too large", OutOfMemory: true}
	for _, version := range []uint32{2, 3} {
		w := newWorld(t)
		w.Propose(state.Raise{Version: version}, func(time.Time, state.Outcome, error) {})
		small := w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: 1 << 30})
		w.submit("a", 1, state.Settings{MaxUser: 1})
		w.connect(&api.Hello{Id: "w2", Slots: 8, MemoryBytes: 1 << 30})
		large := w.connect(&api.Hello{Id: "w3", Slots: 1, MemoryBytes: 4 << 30})
		small.finish(1, killed)
		want := int64(0) // older masters would drop it
		if version == 3 {
			w.pass(time.Second)
			large.finish(1, killed)
			want = 4 << 30
		}
		if j := w.job("a"); j.Status != state.Failed || j.Failure.ExceededBytes != want {
			t.Errorf("version %d: the job is %v with %+v", version, j.Status, j.Failure)
		}
	}
}

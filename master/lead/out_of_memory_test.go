package lead

import (
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestOutOfMemory has a task with a single try, which only a kill on the largest worker uses up.
func TestOutOfMemory(t *testing.T) {
	killed := &api.Error{Class: uint32(fault.User), Message: "too large", OutOfMemory: true}
	w := newWorld(t)
	small := w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: 1 << 30})
	w.submit("a", 1, state.Settings{MaxUser: 1})
	w.connect(&api.Hello{Id: "w2", Slots: 8, MemoryBytes: 1 << 30})
	large := w.connect(&api.Hello{Id: "w3", Slots: 1, MemoryBytes: 4 << 30})
	small.finish(1, killed)
	w.pass(time.Second)
	large.finish(1, killed)
	if j := w.job("a"); j.Status != state.Failed || j.Failure.ExceededBytes != 4<<30 {
		t.Errorf("the job is %v with %+v", j.Status, j.Failure)
	}
}

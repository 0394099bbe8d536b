package lead

import (
	"fmt"
	"testing"
	"time"

	"fletch/api"
	"fletch/master/schedule"
)

// TestSuspension makes workers fail too often, one after the other. With the third of four, the workers are not to blame.
func TestSuspension(t *testing.T) {
	l := &Coordinator{scheduler: schedule.New(), workers: map[string]*worker{}, faults: faults{}}
	for i := range 4 {
		id := fmt.Sprint("w", i)
		l.workers[id] = &worker{id: id, connection: &Connection{hello: &api.Hello{Slots: 2}}}
		l.scheduler.Put(l.workers[id].view())
	}
	now := time.Unix(1e9, 0)
	for i, want := range []int{1, 2, 0, 0} {
		for range maxFaults {
			now = now.Add(time.Second)
			l.faults.add(fmt.Sprint("w", i), now, now)
		}
		l.setSlots(now)
		suspended := 0
		for _, w := range l.workers {
			if w.suspended != (w.slots() == 0) {
				t.Errorf("%s is suspended: %t, and has %d slots", w.id, w.suspended, w.slots())
			}
			if w.suspended {
				suspended++
			}
		}
		if suspended != want {
			t.Errorf("%d workers have failed too often, %d are suspended, want %d", i+1, suspended, want)
		}
	}
	if l.setSlots(now.Add(2 * faultWindow)); l.workers["w0"].suspended {
		t.Error("faults are not forgotten")
	}
}

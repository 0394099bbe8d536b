package lead

import (
	"fmt"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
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

// TestFailuresOfOneJob has jobs that fail on one worker. Each avoids it, but only those that succeed elsewhere count against it.
func TestFailuresOfOneJob(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	for i := range 2 * maxFaults {
		id := fmt.Sprint("j", i)
		w.submit(id, 10, state.Settings{})
		for range maxFaults {
			one.finish(1, &api.Error{Message: "no route to the database"})
		}
		if d := w.describe("w1"); len(one.started) > 0 || d.GetState() != "ready" {
			t.Fatalf("job %s runs %v on %v", id, names(one.started), d)
		}
		if i < maxFaults {
			w.cancel(id)
		}
		w.pass(TickInterval)
		w.finishAll(two)
		w.pass(TickInterval)
	}
	if got := w.suspended(); got != "w1" {
		t.Errorf("%q are suspended", got)
	}
	for _, name := range []string{"", "bob"} {
		w.leader.users[name] = &user{}
		if w.leader.setSlots(w.now); (w.suspended() == "") != (name == "bob") {
			t.Errorf("with a job of user %q, %q are suspended", name, w.suspended())
		}
	}
}

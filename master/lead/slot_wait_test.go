package lead

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestSlotWait has a job that waits for the first worker and then has it alone, and a second one that gets half of the slots.
func TestSlotWait(t *testing.T) {
	w := newWorld(t)
	want := func(job string, want ...string) {
		t.Helper()
		var got []string
		for _, e := range w.job(job).Events {
			if strings.HasPrefix(e.Text, "waited ") {
				got = append(got, e.Text)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("job %s has the events %q, want %q", job, got, want)
		}
	}
	w.pass(time.Second)
	w.submit("a", 20, state.Settings{})
	w.pass(13 * time.Second)
	p := w.connect(&api.Hello{Id: "w1", Slots: 4})
	w.pass(30 * time.Second)
	want("a", "waited 13s for slots: no worker was available")
	w.submit("b", 20, state.Settings{})
	p.finish(2, nil)
	w.pass(32 * time.Second)
	w.cancel("a")
	p.finish(len(p.started), nil)
	w.pass(time.Second)
	want("b", "waited 10s for slots: other jobs used them", "waited 6s for slots: other jobs used them")
}

// TestQueueGetsFewEvents has many jobs that wait for a worker, and then for each other. Only those that start get an event, before the next tick.
func TestQueueGetsFewEvents(t *testing.T) {
	const jobs = 50
	w := newWorld(t)
	noted := func() (n int) {
		for i := range jobs {
			for _, e := range w.job(fmt.Sprint("j", i)).Events {
				n += count(strings.HasPrefix(e.Text, "waited "))
			}
		}
		return n
	}
	w.pass(time.Second)
	for i := range jobs {
		w.submit(fmt.Sprint("j", i), 20, state.Settings{})
	}
	w.pass(time.Minute)
	w.connect(&api.Hello{Id: "w1", Slots: 4, MemoryBytes: jobBytes})
	if n := noted(); n != 1 {
		t.Errorf("%d events when the first job has started, want 1", n)
	}
	if w.pass(time.Minute); noted() != 1 {
		t.Errorf("%d events a minute later, want 1", noted())
	}
}

// TestWaitForFittingWorker has a job whose only worker is dedicated to other tasks.
func TestWaitForFittingWorker(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 4, Labels: []string{"gpu"}, Dedicated: true})
	w.pass(time.Minute)
	w.submit("a", 20, state.Settings{})
	w.pass(5 * time.Second)
	w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.pass(time.Minute) // the idle slots of w1 are no loss
	if events := w.job("a").Events; len(events) == 0 || events[len(events)-1].Text != "waited 5s for slots: no worker that fits was available" {
		t.Errorf("events %v", events)
	}
}

// TestWaitAtUserLimit has a job that may fill only half of the slots.
func TestWaitAtUserLimit(t *testing.T) {
	w := newWorld(t)
	w.submit("a", 20, state.Settings{})
	if _, err := w.machine.Apply(state.SetQuota{User: state.AllUsers, Settings: state.QuotaSettings{MaxSlots: new(int32(2))}}); err != nil {
		t.Fatal(err)
	}
	w.connect(&api.Hello{Id: "w1", Slots: 4})
	w.pass(35 * time.Second)
	if events := w.job("a").Events; len(events) != 1 || events[0].Text != "waited 10s for slots: its user's limit was reached" {
		t.Errorf("events %v", events)
	}
}

func (w *world) wantWaited(job, text string) {
	w.t.Helper()
	if events := w.job(job).Events; !slices.ContainsFunc(events, func(e state.Event) bool { return e.Text == "waited "+text }) {
		w.t.Errorf("events %v, want a wait of %s", events, text)
	}
}

// TestWaitOutlastsLeader has a job in the queue whose wait has no event yet when the leader changes.
func TestWaitOutlastsLeader(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: jobBytes})
	w.submit("a", 1, state.Settings{})
	w.submit("b", 1, state.Settings{})
	w.pass(40 * time.Second)
	w.lead()
	w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: jobBytes})
	w.pass(5 * time.Second)
	w.cancel("a")
	w.pass(time.Second)
	w.wantWaited("b", "45s for slots: other jobs had the workers' memory")
}

// TestWaitForBusyLabel has a worker that fits, so the job must not say that there was none.
func TestWaitForBusyLabel(t *testing.T) {
	w, gpu := newWorld(t), plan.Needs{Labels: []string{"gpu"}}
	w.connect(&api.Hello{Id: "w1", Slots: 4})
	p := w.connect(&api.Hello{Id: "w2", Slots: 1, Labels: gpu.Labels})
	w.pass(time.Minute)
	w.submitAs("ann", "a", 1, gpu)
	w.submitAs("bob", "b", 1, gpu)
	w.pass(5 * time.Second)
	p.finish(1, nil)
	w.wantWaited("b", "5.3s for slots: other jobs used them")
}

package lead

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/api"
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

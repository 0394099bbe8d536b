package lead

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// suspended lists the workers that are shown as such.
func (w *world) suspended() string {
	var ids []string
	for _, d := range w.leader.Workers(w.now) {
		if d.GetState() == "aside" {
			ids = append(ids, d.GetId())
		}
	}
	return strings.Join(ids, " ")
}

// block makes probes fail on some routes, such as "w1>w2" or "*>w2".
func (w *world) block(routes ...string) {
	w.network = func(from, to string) string {
		if slices.ContainsFunc(routes, func(r string) bool { return r == from+">"+to || r == "*>"+to || r == from+">*" }) {
			return "refused"
		}
		return ""
	}
}

// TestWhoIsCutOff breaks the network of a running cluster, changes the leader, and repairs it.
func TestWhoIsCutOff(t *testing.T) {
	for name, c := range map[string]struct {
		workers       int
		blocked, want string
	}{
		"alone":                 {1, "*>w0", ""},
		"one of two":            {2, "*>w0", "w0"},
		"two apart":             {2, "*>w0 *>w1", "w1"},
		"two of three":          {3, "*>w0 *>w1", "w0 w1"},
		"broken prober":         {3, "w0>*", "w0"},
		"one route":             {3, "w0>w1", ""},
		"two behind a firewall": {4, "w2>w0 w2>w1 w3>w0 w3>w1", "w0 w1"},
		"many":                  {40, "*>w17 w30>*", "w17 w30"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			connect := func() {
				for i := range c.workers {
					w.connect(&api.Hello{Id: fmt.Sprint("w", i), Slots: 1})
				}
			}
			expect := func(when, want string) {
				w.pass(3 * probeEvery)
				if got := w.suspended(); got != want || w.leader.slots() != c.workers-len(strings.Fields(want)) {
					t.Errorf("%s, %q are suspended and %d slots are left, want %q", when, got, w.leader.slots(), want)
				}
			}
			w.block()
			connect()
			w.block(strings.Fields(c.blocked)...)
			expect("at first", c.want)
			w.lead()
			connect()
			expect("under a new leader", c.want)
			w.block()
			expect("after the repair", "")
			probes := 0
			w.network = func(string, string) string { probes++; return "" }
			if w.pass(probeEvery); probes > 2*minNeighbours*c.workers+c.workers/2 {
				t.Errorf("%d probes", probes)
			}
		})
	}
}

func TestUnreachableWorkerGetsNoTask(t *testing.T) {
	w := newWorld(t)
	w.block("*>w3")
	w.submit("a", 10, state.Settings{})
	for _, id := range []string{"w1", "w2", "w3"} {
		if p := w.connect(&api.Hello{Id: id, Slots: 1}); len(p.started) != count(id != "w3") {
			t.Errorf("%s runs %v", id, names(p.started))
		}
	}
	if w.pass(probeAgain); w.suspended() != "" {
		t.Error("two failed probes suspend a worker")
	}
	w.pass(5 * time.Second)
	const why = "w1, w2 can't reach it at w3:1 (refused): correct its --advertise"
	events := fmt.Sprint(w.job("a").Events)
	if d := w.describe("w3"); d.GetRunning() > 0 || !strings.Contains(d.GetReason(), why) || strings.Count(events, "worker w3 is suspended: "+why) != 1 {
		t.Errorf("%v, with the events %s", d, events)
	}
}

// TestProbesResume has a worker that takes no part for a while, because of its address.
func TestProbesResume(t *testing.T) {
	w := newWorld(t)
	mixed := true
	w.leader.config.Machine = func(address string) (loopback, remote bool) { return mixed && address == "w2:1", address != "w2:1" }
	w.block("*>w2")
	for _, id := range []string{"w1", "w3", "w4", "w5", "w2"} {
		w.connect(&api.Hello{Id: id, Slots: 1})
	}
	if got := w.leader.plannedSlots(); got != 5 {
		t.Errorf("during the first probes, jobs are planned for %d slots", got)
	}
	w.pass(probeEvery)
	mixed = false
	w.block()
	if w.pass(probeEvery); w.leader.slots() != 5 {
		t.Error("a worker is still withheld")
	}
}

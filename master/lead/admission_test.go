package lead

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// submitAs is submit for a user, with the needs of the first stage.
func (w *world) submitAs(user, id string, files int, needs plan.Needs) {
	w.t.Helper()
	submit := state.Submit{ID: id, User: user, Graph: graphOf(id), Splits: map[int][]plan.Split{0: make([]plan.Split, files)}, At: w.now}
	submit.Graph.Nodes[0].Needs = needs
	if _, err := w.machine.Apply(planlog.New().Submit(submit)); err != nil {
		w.t.Fatal(err)
	}
	w.pass(2 * TickInterval)
}

func (w *world) wantWaits(id, part string) {
	w.t.Helper()
	if got := w.leader.Waits(id); !strings.Contains(got, part) {
		w.t.Errorf("job %s waits for %q, want %q", id, got, part)
	}
}

func (w *world) wantAdmitted(want string) {
	w.t.Helper()
	var ids []string
	for _, j := range w.machine.Active() {
		if j.Status == state.Running {
			ids = append(ids, j.ID)
		}
	}
	if got := strings.Join(ids, " "); got != want {
		w.t.Fatalf("%s are admitted, want %s", got, want)
	}
}

func TestAdmissionByUser(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 8, MemoryBytes: 3 * jobBytes})
	for _, user := range []string{"a", "b", "c", "d"} {
		for i := range 6 {
			w.submitAs(user, fmt.Sprint(user, i), 1, plan.Needs{})
		}
	}
	w.wantAdmitted("a0 a1 a2 b0 c0")
	w.cancel("b0")
	w.wantAdmitted("a0 a1 a2 c0 d0") // d has waited longer than b
	w.cancel("a0")
	w.cancel("a1")
	w.cancel("a2")
	w.wantAdmitted("a3 c0 d0")
}

func TestSlotLimit(t *testing.T) {
	w := newWorld(t)
	if _, err := w.machine.Apply(state.SetQuota{User: "ann", Settings: state.QuotaSettings{MaxSlots: new(int32(2))}}); err != nil {
		t.Fatal(err)
	}
	p := w.connect(&api.Hello{Id: "w1", Slots: 8})
	for _, id := range []string{"a", "b", "c"} {
		w.submitAs("ann", id, 50, plan.Needs{})
	}
	w.wantAdmitted("a b")
	w.wantWaits("b", "limit of 2 slots")
	w.wantWaits("c", "limit of 2 slots")
	if wanted := w.leader.Demand().WorkersWanted; len(p.started) != 2 || wanted != 1 {
		t.Errorf("%d attempts run, and %d workers are wanted", len(p.started), wanted)
	}
	if u := w.leader.Users()["ann"]; u.GetRunningJobs() != 1 || u.GetWaitingJobs() != 2 || u.GetHoldings().GetSlots() != 2 {
		t.Errorf("ann has %v", u)
	}
}

func TestStrandedJobLetsOthersIn(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: jobBytes})
	w.submitAs("ann", "a", 1, plan.Needs{Labels: []string{"gpu"}})
	w.submitAs("ann", "g", 1, plan.Needs{Labels: []string{"gpu"}})
	w.wantWaits("g", "as job a, whose stage 0 needs a worker with the label gpu")
	w.submitAs("ann", "b", 1, plan.Needs{})
	w.submitAs("ann", "c", 1, plan.Needs{})
	w.wantAdmitted("a b")
}

func TestNewLeaderWaitsForLabels(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: jobBytes, Labels: []string{"gpu"}})
	w.submitAs("ann", "a", 2, plan.Needs{Labels: []string{"gpu"}})
	w.submitAs("ann", "b", 1, plan.Needs{})
	w.lead()
	w.connect(&api.Hello{Id: "w2", Slots: 1, MemoryBytes: jobBytes})
	for _, admitted := range []string{"a", "a b"} { // before and after w1 is lost
		w.pass(lostAfter * 2 / 3)
		if events := fmt.Sprint(w.job("a").Events); strings.Contains(events, "there is none") != (admitted == "a b") {
			t.Errorf("the events are %s", events)
		}
		w.wantAdmitted(admitted)
	}
}

func TestAdmissionByPriority(t *testing.T) {
	w := newWorld(t)
	p := w.connect(&api.Hello{Id: "w1", Slots: 1, MemoryBytes: jobBytes})
	w.submit("a", 1, state.Settings{})
	w.submit("b", 1, state.Settings{})
	w.submit("c", 1, state.Settings{Priority: 1})
	if p.finish(1, nil); len(p.started) != 1 {
		t.Fatalf("%d attempts run in the memory for one job", len(p.started))
	}
	if w.cancel("a"); w.job("b").Status != state.Waiting || w.job("c").Status != state.Running {
		t.Errorf("b is %s, and c is %s", w.job("b").Status, w.job("c").Status)
	}
}

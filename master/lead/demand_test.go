package lead

import (
	"fmt"
	"slices"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
)

func TestDemand(t *testing.T) {
	w := newWorld(t)
	want := func(load Load, holders ...string) {
		t.Helper()
		if d := w.leader.Demand(); d.Load != load || d.Holders == nil || !slices.Equal(d.Holders, holders) {
			t.Fatalf("%+v, want %+v and %v", d, load, holders)
		}
	}
	want(Load{})
	w.submit("a", 9, state.Settings{})
	want(Load{WorkersWanted: 1})
	one := w.connect(&api.Hello{Id: "w1", Slots: 4})
	want(Load{WorkersWanted: 3, Workers: 1, Slots: 4, RunningTasks: 4, PendingTasks: 5})
	two := w.connect(&api.Hello{Id: "w2", Slots: 4})
	one.finish(4, nil)
	two.finish(4, nil)
	want(Load{WorkersWanted: 2, Workers: 2, Slots: 8, RunningTasks: 1}, "w1", "w2")
	w.finishAll(one, two)
	want(Load{Workers: 2, Slots: 8})
}

func TestDemandByKind(t *testing.T) {
	w := newWorld(t)
	gpu := []string{"a100", "gpu"}
	w.leader.config.Kinds = []schedule.Kind{{Labels: gpu, Dedicated: true}, {Labels: []string{"large"}, MemoryBytes: 12 << 30}}
	want := func(want string) {
		t.Helper()
		got := ""
		for _, k := range w.leader.Demand().Kinds {
			got += fmt.Sprintf("[%s] %d ", k.Name(), k.WorkersWanted)
		}
		if got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
	w.connect(&api.Hello{Id: "w1", Slots: 2, MemoryBytes: 1 << 30})
	want("[] 0 [large] 0 [a100,gpu] 0 ")
	w.submitAs("ann", "a", 6, plan.Needs{})
	w.submitAs("ann", "b", 6, plan.Needs{Labels: gpu[1:]})
	w.submitAs("ann", "c", 7, plan.Needs{MemoryBytes: 4 << 30})
	w.submitAs("ann", "d", 6, plan.Needs{Labels: []string{"tpu"}, MemoryBytes: 2 << 30})
	want("[] 3 [large] 4 [a100,gpu] 1 [tpu] 1 ")
	w.wantWaits("d", "the label tpu and 2.0 GiB for each task, and there is none: start one with fletch worker --labels tpu --memory 3GiB or more")
	w.connect(&api.Hello{Id: "w2", Slots: 1, Labels: gpu, Dedicated: true})
	want("[] 3 [large] 4 [a100,gpu] 6 [tpu] 1 ")
	w.submitAs("bob", "e", 1, plan.Needs{Labels: gpu[1:]})
	w.wantWaits("e", "the workers with the label gpu are busy")
}

func TestDemandOfNewLeader(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 4})
	w.submit("a", 9, state.Settings{})
	if w.lead(); w.leader.Informed() {
		t.Error("it is informed before the worker has reported")
	}
	if w.pass(maxGracePeriod); !w.leader.Informed() || w.leader.Demand().PendingTasks != 9 {
		t.Errorf("after the grace period: %+v", w.leader.Demand())
	}
}

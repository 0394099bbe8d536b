package lead

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

func named(change func(*plan.Graph)) *plan.Graph {
	g := leased()
	g.Run.ID, g.Run.Lease = "monday", plan.MaxLease
	change(g)
	return g
}

func asItIs(*plan.Graph) {}

// offerNext is offer for job b.
func (w *world) offerNext(g *plan.Graph) (result *string) {
	result = new("waiting")
	w.leader.Submit(w.now, state.Submit{ID: "b", Graph: g}, func(_ []string, err error) { *result = fmt.Sprint(err) })
	w.settle()
	return result
}

func TestExclusiveRunsWait(t *testing.T) {
	const same, other = "the run is going on as job a", "job a is running with the same outputs"
	for i, test := range []struct {
		change func(*plan.Graph)
		want   string
	}{
		{asItIs, same},
		{func(g *plan.Graph) { g.Run.ID = "tuesday" }, other},
		{func(g *plan.Graph) { g.Args = "others" }, other},
		{func(g *plan.Graph) { g.Run.Finishes = true }, other},
		{func(g *plan.Graph) { g.Run.Dir = "/elsewhere" }, "<nil>"},
		{func(g *plan.Graph) { g.Job = "another" }, "<nil>"},
		{func(g *plan.Graph) { g.Run.ID = "" }, "<nil>"},
	} {
		for _, first := range []answer{performed, hangs} { // the first job is added, or still a draft
			w := newWorld(t)
			w.workers(at(api.Step_LIST, first, performed))
			w.offer(named(asItIs))
			if result := *w.offerNext(named(test.change)); result != test.want {
				t.Errorf("case %d: the answer is %q, want %q", i, result, test.want)
			}
		}
	}
}

func TestRunNeedsListing(t *testing.T) {
	w := newWorld(t)
	result := w.offer(named(asItIs))
	if w.pass(scaleUpWait - time.Second); *result != "waiting" || w.leader.Demand().WorkersWanted != 1 {
		t.Errorf("while an autoscaler may start a worker, the answer is %q", *result)
	}
	if w.pass(time.Second); !strings.Contains(*result, "no worker is there") {
		t.Errorf("without a worker, the answer is %q", *result)
	}
	one := w.workers(hangs)[0]
	result = w.offer(named(asItIs))
	if w.pass(2 * quickTry); len(one.stopped) > 0 {
		t.Errorf("the listing can't watch a lease: %v was stopped", one.stopped)
	}
	one.end(func(*api.Step) *api.AttemptEnded {
		return &api.AttemptEnded{Error: api.ErrorOf(&plan.UnfinishedError{}), Result: &api.Result{Step: &api.StepResult{Conclusive: true}}}
	})
	if w.wantSteps("LIST w1"); !strings.Contains(*result, "has not finished its commit") {
		t.Errorf("the answer is %q", *result)
	}
}

// TestRunAfterFailedCommit checks that the next job is listed after the clean-up, and that its executor could see the decided parts meanwhile.
func TestRunAfterFailedCommit(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_COMMIT, hangs))[0]
	w.offer(named(asItIs))
	w.finishAll(one)
	one.answer, w.steps = at(api.Step_CLEAN_UP, hangs), nil
	one.end(fails("refused", &api.StepResult{Conclusive: true}))
	result := w.offerNext(named(asItIs))
	w.pass(time.Second)
	if w.wantSteps("CLEAN_UP w1"); w.leader.cleaning["a"].staging != nil {
		t.Error("the workers hide what the job has staged")
	}
	if one.end(performed); *result != "<nil>" {
		t.Errorf("the answer is %q", *result)
	}
}

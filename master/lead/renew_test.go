package lead

import (
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// leased returns the graph of job a, whose leases are renewed every second.
func leased() *plan.Graph {
	g := graphOf("a")
	g.Run = &plan.RunSpec{Dir: "/runs", Lease: 6 * time.Second}
	return g
}

func TestRenewFromBeginToEnd(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_BEGIN, hangs))[0]
	w.offer(leased())
	begin := one.hanging
	w.pass(2 * time.Second)
	w.wantSteps("LIST w1, BEGIN w1, RENEW w1, RENEW w1")
	one.hanging, one.answer = begin, at(api.Step_COMMIT, hangs)
	one.end(performed)
	w.finishAll(one)
	commit := one.hanging
	w.pass(2 * time.Second)
	if w.wantSteps("COMMIT w1, RENEW w1, RENEW w1"); len(one.let)+len(one.stopped) > 0 {
		t.Errorf("the worker has ended %v, and stopped %v", one.let, one.stopped)
	}
	one.hanging = commit
	one.end(performed)
	w.pass(2 * time.Second)
	w.wantSucceeded("a")
	w.wantSteps("")
}

func TestRenewElsewhere(t *testing.T) {
	for want, answers := range map[string][2]answer{ // the second worker performs the last step before the tasks
		"RENEW w2, RENEW w1, RENEW w1, RENEW w1": {performed, fails("no credentials", &api.StepResult{})},
		"RENEW w2, RENEW w1, RENEW w1":           {performed, hangs},
		"RENEW w2, RENEW w1, RENEW w2, RENEW w1": {unseen, unseen},
	} {
		w := newWorld(t)
		peers := w.workers(at(api.Step_RENEW, answers[0]), at(api.Step_RENEW, answers[1]))
		w.offer(leased())
		w.steps = nil
		w.pass(4 * time.Second)
		if w.wantSteps(want); len(peers[1].let)+len(peers[1].stopped) > 0 {
			t.Errorf("the worker has ended %v, and stopped %v", peers[1].let, peers[1].stopped)
		}
		w.finishAll(peers...)
		w.wantSucceeded("a")
	}
}

// TestRenewInNewTerm checks that a new leader renews at once, and leaves the work of the old one alone.
func TestRenewInNewTerm(t *testing.T) {
	w := newWorld(t)
	one := w.workers(performed)[0]
	w.offer(leased())
	w.lead()
	w.steps = nil
	w.connect(&api.Hello{Id: "w3", Running: []string{"a_commit_1.7"}})
	again := w.connect(&api.Hello{Id: "w1", Epoch: one.epoch, Jobs: []string{"a"}, Running: []string{"a_renew_1.9"}})
	if w.wantSteps("RENEW w1"); len(again.stopped) > 0 {
		t.Errorf("the worker has stopped %v", again.stopped)
	}
}

func TestWorkerLeavesDuringRenewal(t *testing.T) {
	w := newWorld(t)
	peers := w.workers(performed, at(api.Step_RENEW, hangs))
	w.offer(leased())
	w.steps = nil
	w.pass(time.Second)
	peers[1].say(&api.Heartbeat{Leaving: true, Ending: true})
	w.pass(time.Second)
	w.wantSteps("RENEW w2, RENEW w1")
}

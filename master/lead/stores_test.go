package lead

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// store reports the answer of job a's store.
func (p *peer) store(answer string) {
	p.say(&api.Heartbeat{Stores: []*api.StoreStatus{{Job: "a", Store: "s3://b", Answer: answer, WaitedMillis: 4000}}})
	p.world.settle()
}

func (w *world) wantOutage(waits string, events ...string) {
	w.t.Helper()
	w.settle()
	var have []string
	for _, e := range w.job("a").Events {
		have = append(have, e.Text)
	}
	if w.leader.Waits("a") != waits || !slices.Equal(have, events) {
		w.t.Errorf("the job waits for %q, and its events are %q", w.leader.Waits("a"), have)
	}
}

func TestOutageInTasks(t *testing.T) {
	w := newWorld(t)
	peers := w.workers(performed, performed)
	w.submit("a", 4, state.Settings{})
	peers[0].store("503")
	peers[1].store("503")
	w.pass(time.Second)
	peers[0].store("")
	w.wantOutage("store s3://b: 503", "waiting for store s3://b: 503")
	w.pass(10 * time.Second) // the other worker's request was cancelled
	w.wantOutage("", "waiting for store s3://b: 503", "store s3://b answers again after 5s")
}

// TestOutageInCommit has the result of the commit arrive before the heartbeat that would report the recovery.
func TestOutageInCommit(t *testing.T) {
	for silence, lasted := range map[time.Duration]string{time.Second: "5s", 9 * time.Second: "4s"} { // the longer one makes the leader forget the wait
		w := newWorld(t)
		one := w.workers(at(api.Step_COMMIT, hangs))[0]
		w.submit("a", 1, state.Settings{})
		w.finishAll(one)
		one.store("502")
		w.pass(silence)
		one.end(performed)
		w.wantSucceeded("a")
		w.wantOutage("", "waiting for store s3://b: 502", "store s3://b answers again after "+lasted)
	}
}

// TestOutageAtSubmission checks that the job is added, so that it can be seen and cancelled.
func TestOutageAtSubmission(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_LIST, hangs))[0]
	result := w.offer(graphOf("a"))
	if one.store("503"); *result != "<nil>" {
		t.Fatalf("the answer is %q", *result)
	}
	w.wantOutage("store s3://b: 503", "waiting for store s3://b: 503")
	one.store("")
	one.end(performed)
	w.wantSteps("LIST w1, BEGIN w1")
	w.finishAll(one)
	w.wantSucceeded("a")
}

// TestUnreachableAtSubmission checks that what may be a wrong endpoint can still fail the submission.
func TestUnreachableAtSubmission(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_LIST, hangs))[0]
	result := w.offer(graphOf("a"))
	one.store("connection refused")
	if _, waits := w.leader.Submitting("a"); *result != "waiting" || waits != "store s3://b: connection refused" {
		t.Fatalf("the answer is %q, and it waits for %q", *result, waits)
	}
	one.store("503")
	w.wantOutage("store s3://b: 503", "waiting for store s3://b: 503")
}

// TestSubmitting has a job that can't be added before it is listed.
func TestSubmitting(t *testing.T) {
	w := newWorld(t)
	result := w.offer(named(asItIs))
	want := func(text string) {
		t.Helper()
		if _, waits := w.leader.Submitting("a"); !strings.Contains(waits, text) || *result != "waiting" {
			t.Errorf("it waits for %q, want %q; the answer is %q", waits, text, *result)
		}
	}
	want("no connected worker")
	w = newWorld(t)
	one := w.workers(hangs)[0]
	result = w.offer(named(asItIs))
	want("is listing")
	one.store("503")
	want("store s3://b: 503")
}

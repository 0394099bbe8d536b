package lead

import (
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// unmounted is how an attempt fails on a machine that lacks the file system of an output.
var unmounted = &api.Error{Class: uint32(fault.Retryable), Message: "the staging directory is not visible on this machine", OfMachine: true}

// failures returns how many failures count against the tasks of a job.
func (w *world) failures(id string) (n int) {
	for _, s := range w.job(id).Stages {
		for t := range s.Tasks() {
			n += len(t.Failures)
		}
	}
	return n
}

func (w *world) describe(id string) *api.Worker {
	for _, worker := range w.leader.Workers(w.now) {
		if worker.GetId() == id {
			return worker
		}
	}
	w.t.Fatalf("there is no worker %s", id)
	return nil
}

// TestMachineLacksSomething lets one of two workers not reach the job's output. The other one does all the work, and no
// task has failed.
func TestMachineLacksSomething(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 12, state.Settings{})
	one.finish(2, unmounted)
	if len(one.started) > 0 || w.failures("a") > 0 {
		t.Errorf("w1 runs %d attempts, %d failures count", len(one.started), w.failures("a"))
	}
	if d := w.describe("w1"); d.GetState() != "aside" || !strings.Contains(d.GetReason(), "job a: the staging directory is not visible") {
		t.Errorf("w1 is %s: %s", d.GetState(), d.GetReason())
	}
	if d := w.describe("w2"); d.GetState() != "ready" || d.GetReason() != "" {
		t.Errorf("w2 is %s: %s", d.GetState(), d.GetReason())
	}

	w.pass(exclusionPeriod + TickInterval) // it may try again
	if len(one.started) != 2 {
		t.Fatalf("w1 runs %d attempts after %v", len(one.started), exclusionPeriod)
	}
	one.finish(2, unmounted)
	if w.failures("a") != 1 || len(one.started) > 0 { // the failure of the other attempt is part of that
		t.Errorf("%d failures count the second time, and w1 runs %d attempts", w.failures("a"), len(one.started))
	}
	again := w.connect(&api.Hello{Id: "w1", Slots: 2, Incarnation: "two"}) // the new process finds the file system
	if len(again.started) != 2 {
		t.Errorf("w1 runs %d attempts after it was restarted", len(again.started))
	}
	w.pass(time.Second)
	w.finishAll(again, two)
	w.wantSucceeded("a")
}

// TestRestartedWithTheMount restarts a worker that lacked something, with all that it held. Its next process may try at
// once.
func TestRestartedWithTheMount(t *testing.T) {
	w := newWorld(t)
	one, _ := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.submit("a", 4, state.Settings{})
	one.finish(1, unmounted)
	one.say(&api.Heartbeat{Leaving: true, Kept: true})
	one.leave()
	w.pass(time.Second)
	again := w.connect(&api.Hello{Id: "w1", Slots: 1, Epoch: one.epoch})
	if len(again.started) != 1 {
		t.Errorf("it runs %d attempts: %s", len(again.started), w.describe("w1").GetReason())
	}
}

// TestNobodyReaches lets no worker reach the output. The job fails and says why.
func TestNobodyReaches(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.submit("a", 1, state.Settings{})
	for tries := 0; !w.job("a").Status.Ended(); tries++ {
		if tries > 10 {
			t.Fatalf("the job is tried again and again; it waits for %q", w.leader.Waits("a"))
		}
		for _, p := range []*peer{one, two} {
			if len(p.started) > 0 {
				p.finish(1, unmounted)
			}
		}
		w.pass(time.Second)
	}
	if err := w.job("a").Err(); err == nil || !strings.Contains(err.Error(), "failed 3 times") || !strings.Contains(err.Error(), "not visible") {
		t.Errorf("the job is %s: %v", w.job("a").Status, err)
	}
}

// TestTriesInVain gives a machine a lack that no further attempt there can mend. The job continues while other workers
// can run it, and fails at once when none can.
func TestTriesInVain(t *testing.T) {
	forbidden := &api.Error{Class: uint32(fault.Permanent), Message: "the staging directory may not be entered", OfMachine: true}
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.submit("a", 4, state.Settings{})
	one.finish(1, forbidden)
	w.pass(exclusionPeriod + TickInterval)
	one.finish(1, forbidden)
	if w.failures("a") != 1 {
		t.Errorf("%d failures count the second time", w.failures("a"))
	}
	w.pass(time.Second)
	w.finishAll(two)
	w.wantSucceeded("a")

	w.submit("b", 4, state.Settings{})
	one.finish(1, forbidden)
	two.finish(1, forbidden)
	if err := w.job("b").Err(); err == nil || !strings.Contains(err.Error(), "may not be entered") {
		t.Errorf("the job that no worker can run is %s: %v", w.job("b").Status, err)
	}
}

// TestOthersMayReturn loses the worker that reaches the output, while the other one does not. The job waits for it, but
// not forever.
func TestOthersMayReturn(t *testing.T) {
	for _, returns := range []bool{true, false} {
		w := newWorld(t)
		one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
		w.submit("a", 2, state.Settings{})
		w.refuse["w2:1"] = true
		two.leave()
		w.pass(2 * refusalPeriod)
		one.finish(1, unmounted)
		w.pass(restartGrace / 2)
		if w.failures("a") > 0 || !strings.Contains(w.leader.Waits("a"), "no connected worker can run it: w1: the staging directory") {
			t.Fatalf("%d failures count; the job waits for %q", w.failures("a"), w.leader.Waits("a"))
		}
		if returns {
			w.finishAll(w.connect(&api.Hello{Id: "w2", Slots: 1, Incarnation: "two"}))
			w.wantSucceeded("a")
			continue
		}
		for range 2 * int(restartGrace/time.Second) {
			w.pass(time.Second)
			if len(one.started) > 0 {
				one.finish(1, unmounted)
			}
		}
		if w.job("a").Status != state.Failed {
			t.Errorf("the job is %s, and waits for %q", w.job("a").Status, w.leader.Waits("a"))
		}
	}
}

// TestRestartOfTheOnlyAbleWorker restarts the worker that reaches the output, while the other one does not. The job
// waits for it.
func TestRestartOfTheOnlyAbleWorker(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.submit("a", 4, state.Settings{})
	one.finish(1, unmounted)
	two.say(&api.Heartbeat{Leaving: true})
	two.finish(1, nil)
	w.pass(time.Second)
	if len(one.started) > 0 {
		t.Errorf("w1 runs %d attempts while w2 leaves", len(one.started))
	}
	two.say(&api.Heartbeat{Kept: true})
	two.leave()
	w.pass(time.Second)
	if len(one.started) > 0 {
		t.Errorf("w1 runs %d attempts while w2 starts again", len(one.started))
	}
	w.finishAll(w.connect(&api.Hello{Id: "w2", Slots: 1, Epoch: two.epoch}))
	w.wantSucceeded("a")
}

// TestPlatforms connects workers of two platforms. Those that can't run the job's program get none of its tasks,
// however many they are.
func TestPlatforms(t *testing.T) {
	w := newWorld(t)
	w.leader.config.Platform = func(string) string { return "linux/amd64" }
	var others []*peer
	for _, id := range []string{"w1", "w2", "w3"} {
		others = append(others, w.connect(&api.Hello{Id: id, Slots: 8, Platform: "linux/arm64"}))
	}
	const none = "no connected worker can run it: w1, w2, w3: the job was built for linux/amd64, " +
		"and this worker is for linux/arm64: build it with GOARCH=arm64 and --static"
	if why := w.leader.WhyNoneCompatible(w.now, state.Code{Plugin: "x"}, &state.Environment{}); why != none {
		t.Errorf("a plugin that no worker can open: %q", why)
	}
	w.submit("a", 4, state.Settings{})
	w.pass(10 * time.Minute)
	if waits := w.leader.Waits("a"); waits != none {
		t.Errorf("the job waits for %q", waits)
	}
	fits := w.connect(&api.Hello{Id: "w4", Slots: 1, Platform: "linux/amd64"})
	if why := w.leader.WhyNoneCompatible(w.now, state.Code{Plugin: "x"}, &state.Environment{}); why != "" {
		t.Errorf("a plugin that w4 can open: %q", why)
	}
	w.finishAll(fits)
	w.wantSucceeded("a")
	for _, p := range others {
		if len(p.started) > 0 {
			t.Errorf("%s was given %d attempts", p.hello.GetId(), len(p.started))
		}
	}
	if d := w.describe("w1"); d.GetState() != "ready" {
		t.Errorf("w1 is %v", d)
	}
	if all := strings.Join(w.leader.Platforms(), " "); all != "linux/amd64 linux/arm64" {
		t.Errorf("the platforms are %s", all)
	}
}

// TestScattered connects a worker that only its own machine can reach, which is the master's, and then one on another
// machine. The second worker could not fetch what the first one writes.
func TestScattered(t *testing.T) {
	w := newWorld(t)
	w.leader.config.Machine = func(address string) (loopback, remote bool) { return address == "127.0.0.1:1", address == "10.0.0.2:1" }
	near := w.connect(&api.Hello{Id: "w1", Slots: 1, Address: "127.0.0.1:1"})
	w.submit("a", 4, state.Settings{})
	near.finish(1, nil)
	far := w.connect(&api.Hello{Id: "w2", Slots: 1, Address: "10.0.0.2:1"})
	near.finish(1, nil)
	if len(near.started) > 0 || len(far.started) != 1 {
		t.Errorf("w1 runs %d attempts, w2 %d", len(near.started), len(far.started))
	}
	if d := w.describe("w1"); d.GetState() != "aside" || !strings.Contains(d.GetReason(), "its address is 127.0.0.1:1, which other machines can't reach") {
		t.Errorf("w1 is %s: %s", d.GetState(), d.GetReason())
	}
}

package lead

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestLostWorker loses a worker that has finished half of the first stage. Its tasks run elsewhere as soon as it is
// known that it does not come back.
func TestLostWorker(t *testing.T) {
	for name, test := range map[string]struct {
		refuses bool
		after   time.Duration
	}{
		"its process has ended": {true, refusalPeriod + 2*TickInterval},
		"the reason is unknown": {false, lostAfter + TickInterval},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
			w.submit("a", 4, state.Settings{})
			one.finish(2, nil)
			w.refuse["w1:1"] = test.refuses
			one.leave()
			w.pass(test.after - 2*TickInterval)
			if worker, _ := w.machine.Worker("w1"); worker.Lost {
				t.Error("the worker was declared lost too early")
			}
			w.pass(2 * TickInterval)
			if worker, _ := w.machine.Worker("w1"); !worker.Lost {
				t.Fatalf("the worker is not lost after %v", test.after)
			}
			if slices.Contains(two.latest.GetStanding(), one.epoch) || two.latest.GetLatest() <= one.epoch {
				t.Errorf("the other worker has the epochs %v, but %d has ended", two.latest, one.epoch)
			}
			w.finishAll(two)
			w.wantSucceeded("a")
			if events := w.job("a").Events; len(events) == 0 || !strings.Contains(events[0].Text, "2 finished tasks run again: worker w1 was lost") {
				t.Errorf("events %v", events)
			}
		})
	}
}

// TestWorkerComesBack ends a worker's stream for a moment. Its attempts continue.
func TestWorkerComesBack(t *testing.T) {
	w := newWorld(t)
	one := w.connect(&api.Hello{Id: "w1", Slots: 4})
	w.submit("a", 4, state.Settings{})
	one.leave()
	w.pass(time.Second)
	again := w.connect(&api.Hello{Id: "w1", Slots: 4, Epoch: one.epoch, Running: names(one.started[:3])})
	if again.epoch != one.epoch {
		t.Errorf("the worker is in epoch %d, and was in %d", again.epoch, one.epoch)
	}
	if len(again.started) != 1 || again.started[0].GetTask().GetIndex() != one.started[3].GetTask().GetIndex() {
		t.Errorf("started %v, want the one attempt of which the worker has not heard", again.started)
	}
	again.started = append(again.started, one.started[:3]...)
	w.finishAll(again)
	w.wantSucceeded("a")
}

func names(starts []*api.StartOrder) (names []string) {
	for _, s := range starts {
		names = append(names, s.GetAttempt())
	}
	return names
}

// TestSilentWorker keeps a worker's stream open without messages.
func TestSilentWorker(t *testing.T) {
	w := newWorld(t)
	one := w.connect(&api.Hello{Id: "w1", Slots: 4})
	one.silent = true
	w.pass(silenceTimeout)
	if one.closed != nil {
		t.Errorf("the stream was ended after %v: %v", silenceTimeout, one.closed)
	}
	w.pass(TickInterval)
	if one.closed == nil {
		t.Error("the stream of a silent worker is still open")
	}
}

// TestSlowMessage lets a heartbeat take longer than the timeout on each connection. It gets through in the end, and so does the next one.
// A worker whose first heartbeat is prompt has the usual timeout again.
func TestSlowMessage(t *testing.T) {
	w := newWorld(t)
	var one *peer
	for try := 0; one == nil || one.closed != nil; try++ {
		if try == 3 {
			t.Fatal("the worker gets no more time")
		}
		one = w.connect(&api.Hello{Id: "w1", Slots: 4})
		one.silent = true
		w.pass(3 * silenceTimeout)
	}
	one.say(&api.Heartbeat{})
	if w.pass(3 * silenceTimeout); one.closed != nil {
		t.Errorf("the second slow heartbeat was cut off: %v", one.closed)
	}
	one.leave()
	for _, prompt := range []bool{false, true} { // the second connection follows a silent one
		one = w.connect(&api.Hello{Id: "w1", Slots: 4})
		if one.silent = true; prompt {
			one.say(&api.Heartbeat{})
		}
		if w.pass(silenceTimeout + TickInterval); one.closed == nil {
			t.Errorf("the stream of a silent worker is still open; it has sent a heartbeat: %t", prompt)
		}
	}
}

// TestOversizedEnds ends attempts with more than an entry of the log can hold.
func TestOversizedEnds(t *testing.T) {
	huge := strings.Repeat("x", entryBytes)
	lost := slices.Repeat([]string{"a_0.0_0_1.0"}, 10*maxFailLost)
	for want, end := range map[string]*api.AttemptEnded{
		"its result can't be recorded: too large": {Result: &api.Result{Counters: map[string]int64{huge: 1}}},
		"xxx ...": {Error: &api.Error{Class: uint32(fault.Permanent), Message: huge, Lost: lost}},
	} {
		w := newWorld(t)
		one := w.connect(&api.Hello{Id: "w1", Slots: 1})
		w.submit("a", 1, state.Settings{})
		w.limited = true
		end.Attempt, end.Epoch = one.take(1)[0].GetAttempt(), one.epoch
		one.say(&api.Heartbeat{Ended: []*api.AttemptEnded{end}})
		w.settle()
		if j := w.job("a"); j.Status != state.Failed || !strings.Contains(fmt.Sprint(j.Err()), want) {
			t.Errorf("the job is %s: %.200v, want %q", j.Status, j.Err(), want)
		}
	}
}

// TestOversizedPlan has more tasks than an entry of the log can hold. Another try would be refused as well.
func TestOversizedPlan(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 1})
	w.limited = true
	w.submit("a", entryBytes/10, state.Settings{})
	if j := w.job("a"); j.Status != state.Failed || !strings.Contains(fmt.Sprint(j.Err()), "can't continue: too large") {
		t.Errorf("the job is %s: %v", j.Status, j.Err())
	}
}

// TestLostAsItComesBack connects a worker while it is being declared lost. It has to drop what it has.
func TestLostAsItComesBack(t *testing.T) {
	w := newWorld(t)
	one := w.connect(&api.Hello{Id: "w1", Slots: 4})
	w.submit("a", 4, state.Settings{})
	w.leader.lose(w.now, w.leader.workers["w1"], "a test says so")
	again := w.introduce(&api.Hello{Id: "w1", Slots: 4, Epoch: one.epoch, Running: names(one.started)})
	w.settle()
	if again.epoch <= one.epoch || len(again.started) != 4 {
		t.Errorf("the worker is in epoch %d after %d, and %d attempts were started again", again.epoch, one.epoch, len(again.started))
	}
	w.finishAll(again)
	w.wantSucceeded("a")
}

// TestStreamEndsWhileRegistering disconnects a new incarnation of a worker before it hears of its registration.
func TestStreamEndsWhileRegistering(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 4})
	w.submit("a", 4, state.Settings{})
	dying := w.introduce(&api.Hello{Id: "w1", Incarnation: "two", Slots: 4})
	dying.leave()
	if len(dying.started) > 0 && dying.closed == nil {
		t.Errorf("attempts were started on a stream that had ended: %v", dying.started)
	}
	w.refuse["w1:1"] = true
	w.pass(2 * refusalPeriod)
	two := w.connect(&api.Hello{Id: "w2", Slots: 4})
	w.finishAll(two)
	w.wantSucceeded("a")
}

// TestLateEnds makes a worker report, in its next epoch, how attempts of the earlier epoch have ended.
func TestLateEnds(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 4, state.Settings{MaxRetryable: 1})
	one.silent = true
	w.pass(silenceTimeout + lostAfter + 2*TickInterval)
	again := w.connect(&api.Hello{Id: "w1", Slots: 2, Epoch: one.epoch})
	late := again.epoch
	again.started = append(slices.Clone(one.started), again.started...)
	again.epoch = one.epoch
	again.finish(1, nil)
	again.finish(1, &api.Error{Class: uint32(fault.Retryable), Message: "too late to matter"})
	again.epoch = late
	if w.ended[refused] != 2 || len(again.dropped) != 2 {
		t.Errorf("attempts ended %v, dropped %v: want two refused and dropped", w.ended, again.dropped)
	}
	w.finishAll(again, two)
	w.wantSucceeded("a")
}

// TestLeaving lets a worker leave while its blocks are still needed.
func TestLeaving(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 6, state.Settings{})
	if leaving, err := w.leader.Drain("w1", time.Minute); leaving || err != nil {
		t.Errorf("asked to leave, it leaves already: %t, %v", leaving, err)
	}
	one.say(&api.Heartbeat{Leaving: true})
	if leaving, err := w.leader.Drain("w1", time.Minute); !leaving || err != nil {
		t.Errorf("it leaves: %t, %v", leaving, err)
	}
	w.pass(TickInterval)
	one.finish(2, nil)
	w.pass(time.Second)
	if len(one.started) > 0 || one.released {
		t.Errorf("a worker that leaves got %d attempts; released %v", len(one.started), one.released)
	}
	w.finishAll(two)
	w.wantSucceeded("a")
	w.pass(TickInterval)
	if !one.released {
		t.Error("the worker is not released although it is not needed any more")
	}
	if w.job("a").Stages[0].Failed > 0 || w.ended[failed] > 0 {
		t.Error("a task failed as its worker left")
	}
	if w.pass(2 * silenceTimeout); one.closed == nil {
		t.Error("the stream of a worker that has left is still open")
	}
	if _, err := w.leader.Drain("w1", time.Minute); err == nil || w.leader.Knows("w1") {
		t.Error("a worker that has gone can be drained")
	}
}

// TestLeavingTooSlowly lets a worker's time to leave run out. Its work runs elsewhere.
func TestLeavingTooSlowly(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 4, state.Settings{MaxRetryable: 1})
	one.finish(1, nil)
	one.say(&api.Heartbeat{Leaving: true, Ending: true})
	w.pass(TickInterval)
	if !one.released {
		t.Error("the worker is not released when its time is up")
	}
	w.finishAll(two)
	w.wantSucceeded("a")
}

// TestFaultyWorker makes a worker fail again and again. Other workers take over, as long as there are any.
func TestFaultyWorker(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	broken := &api.Error{Class: uint32(fault.Retryable), Message: "the disk is full", Disk: api.Error_BROKEN}
	w.submit("a", 20, state.Settings{MaxRetryable: 10})
	for failed := 0; len(one.started) > 0; failed++ { // faster than time passes
		if failed == maxFaults {
			t.Fatal("a worker with three faults gets attempts")
		}
		one.finish(1, broken)
	}
	if len(one.told) != maxFaults {
		t.Errorf("a worker that may have been unable to begin a job is told of it %d times, want %d", len(one.told), maxFaults)
	}
	two.leave()
	w.pass(TickInterval)
	if len(one.started) != 1 {
		t.Error("the only worker that is left gets no attempts")
	}
	w.finishAll(one)
	w.refuse["w2:1"] = true
	w.pass(2 * refusalPeriod)
	w.finishAll(one)
	w.wantSucceeded("a")
	w.submit("b", 1, state.Settings{})
	w.connect(&api.Hello{Id: "w3", Slots: 1})
	w.pass(faultWindow)
	w.submit("c", 20, state.Settings{})
	if len(one.started) == 0 {
		t.Error("faults of long ago count")
	}
}

// TestNextLeader changes the leader. Nothing restarts, neither running nor finished work.
func TestNextLeader(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 6, state.Settings{})
	one.finish(1, nil)
	w.lead()
	first := w.connect(&api.Hello{Id: "w1", Slots: 2, Epoch: one.epoch, Running: names(one.started)})
	if len(first.started) > 0 {
		t.Error("attempts were started before the other worker has said what it runs")
	}
	second := w.connect(&api.Hello{Id: "w2", Slots: 2, Epoch: two.epoch, Running: names(two.started)})
	if n := len(first.started) + len(second.started); n != 0 {
		t.Errorf("%d attempts were started with all slots taken", n)
	}
	if running := w.leader.Unfinished("a"); len(running) != 4 || running[0].At.IsZero() {
		t.Errorf("the new leader knows these attempts: %v", running)
	}
	first.started, second.started = one.started, two.started
	w.finishAll(first, second)
	w.wantSucceeded("a")
	if s := w.job("a").Stages[0]; s.Failed > 0 || w.ended[succeeded] != 8 {
		t.Errorf("%d attempts failed, %v ended: want each task once", s.Failed, w.ended)
	}
	if events := w.job("a").Events; len(events) != 1 || events[0].Text != "master m1 leads, in term 2" {
		t.Errorf("events %v", events)
	}
}

// TestNextLeaderWaitsNotForEver loses a worker together with the leader.
func TestNextLeaderWaitsNotForEver(t *testing.T) {
	w := newWorld(t)
	w.connect(&api.Hello{Id: "w1", Slots: 2})
	two := w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 4, state.Settings{})
	w.refuse["w1:1"] = true
	w.lead()
	again := w.connect(&api.Hello{Id: "w2", Slots: 4, Epoch: two.epoch, Running: names(two.started)})
	w.pass(refusalPeriod + 3*TickInterval)
	if len(again.started) != 2 {
		t.Errorf("%d attempts were started %v after the leader was gone, want those of the other worker", len(again.started), refusalPeriod+3*TickInterval)
	}
}

func TestDeadline(t *testing.T) {
	w := newWorld(t)
	one := w.connect(&api.Hello{Id: "w1", Slots: 1})
	w.submit("a", 1, state.Settings{Deadline: time.Minute})
	w.pass(time.Minute)
	if w.job("a").Status != state.Running {
		t.Errorf("the job is %s before its deadline", w.job("a").Status)
	}
	w.pass(2 * TickInterval)
	if j := w.job("a"); j.Status != state.Failed || !strings.Contains(j.Err().Error(), "deadline of 1m0s") {
		t.Errorf("the job is %s: %v", j.Status, j.Err())
	}
	if !slices.Contains(w.steps, "CLEAN_UP w1") || !slices.Contains(one.let, "a") {
		t.Errorf("the steps are %v, and the worker was told to release %v", w.steps, one.let)
	}
}

// TestStandstill lets a job wait without workers. It says so, at growing intervals, and continues when a worker
// connects.
func TestStandstill(t *testing.T) {
	w := newWorld(t)
	w.submit("a", 1, state.Settings{})
	if waits := w.leader.Waits("a"); !strings.Contains(waits, "no worker is connected") {
		t.Errorf("it waits for %q", waits)
	}
	w.pass(20 * time.Minute)
	events := slices.DeleteFunc(slices.Clone(w.job("a").Events), func(e state.Event) bool { return strings.HasPrefix(e.Text, "waited ") })
	if len(events) != 4 || !strings.Contains(events[0].Text, "for 2m0s: no worker is connected") || !strings.Contains(events[3].Text, "for 16m") {
		t.Errorf("events %v, want one after 2, 4, 8 and 16 minutes", events)
	}
	one := w.connect(&api.Hello{Id: "w1", Slots: 1})
	if waits := w.leader.Waits("a"); waits != "" {
		t.Errorf("it runs, and waits for %q", waits)
	}
	w.finishAll(one)
	w.wantSucceeded("a")
}

// TestLittleMemory submits more jobs than a worker has memory for. They run one after the other.
func TestLittleMemory(t *testing.T) {
	w := newWorld(t)
	one := w.connect(&api.Hello{Id: "w1", Slots: 4, MemoryBytes: 32 << 20})
	w.connect(&api.Hello{Id: "w2", Slots: 4, MemoryBytes: 64 << 20})
	w.submit("a", 1, state.Settings{})
	w.submit("b", 1, state.Settings{})
	if status, waits := w.job("b").Status, w.leader.Waits("b"); status != state.Waiting || !strings.Contains(waits, "memory for 1 job at a time") {
		t.Errorf("the second job is %s and waits for %q", status, waits)
	}
	if running, waiting := w.leader.Jobs(); running != 1 || waiting != 1 {
		t.Errorf("%d jobs run and %d wait", running, waiting)
	}
	w.finishAll(w.peers...)
	w.wantSucceeded("a")
	w.wantSucceeded("b")
	w.submit("c", 1, state.Settings{})
	w.submit("d", 1, state.Settings{})
	w.leader.Disconnect(w.now, one.connection, errors.New("it is gone"))
	w.settle()
	if status := w.job("d").Status; status != state.Running {
		t.Errorf("without the worker that has little memory the job is %s", status)
	}
	w.connect(&api.Hello{Id: "w3", Slots: 4, MemoryBytes: 64 << 30})
	for _, id := range []string{"e", "f", "g"} {
		w.submit(id, 1, state.Settings{})
		if status := w.job(id).Status; status != state.Running {
			t.Errorf("as one worker is much smaller than another, job %s is %s", id, status)
		}
	}
}

// TestHeldBackWithoutWorkers lets jobs wait for a worker that may have little memory.
func TestHeldBackWithoutWorkers(t *testing.T) {
	w := newWorld(t)
	w.submit("a", 1, state.Settings{})
	w.submit("b", 1, state.Settings{})
	if a, b := w.job("a").Status, w.job("b").Status; a != state.Waiting || b != state.Waiting {
		t.Errorf("the jobs are %s and %s", a, b)
	}
	if waits := w.leader.Waits("b"); !strings.Contains(waits, "no worker is connected") {
		t.Errorf("the second one waits for %q", waits)
	}
	w.connect(&api.Hello{Id: "w1", Slots: 4})
	if b := w.job("b").Status; b != state.Running {
		t.Errorf("with a worker it is %s", b)
	}
}

// TestSlowWorker makes a worker take too long for its tasks. Others take them over, and the slow worker is told to
// stop.
func TestSlowWorker(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
	w.submit("a", 4, state.Settings{})
	w.pass(time.Second)
	two.finish(2, nil)
	w.pass(2 * time.Second)
	if len(two.started) != 1 {
		t.Fatalf("%d second attempts run, want one: a quarter of the slots", len(two.started))
	}
	two.finish(1, nil)
	w.pass(TickInterval)
	if len(one.stopped) != 1 {
		t.Errorf("stopped %v, want the loser", one.stopped)
	}
	w.finishAll(one, two)
	w.wantSucceeded("a")
	if events := w.job("a").Events; len(events) == 0 || !strings.Contains(events[0].Text, "is slow on w1: a second attempt runs on w2") {
		t.Errorf("events %v", events)
	}
}

// A copy of a worker's directory makes a second worker with the same name. It must not replace the first one.
func TestNamesake(t *testing.T) {
	w := newWorld(t)
	first := w.connect(&api.Hello{Id: "w1", Slots: 1})
	come := func() (err error) {
		copied := &api.Hello{Id: "w1", Slots: 1, Incarnation: "copied", Address: "elsewhere:1"}
		w.leader.Connect(w.now, &peer{world: w, hello: copied}, copied, func(why error) { err = why })
		w.settle()
		return err
	}
	if err := come(); fault.ClassOf(err) != fault.Permanent || first.closed != nil {
		t.Errorf("the copy: %v; the first one: %v", err, first.closed)
	}
	w.refuse["w1:1"] = true // its process has ended, and a new one listens elsewhere
	if err := come(); err != nil || first.closed == nil {
		t.Errorf("the next process: %v; the one before: %v", err, first.closed)
	}
}

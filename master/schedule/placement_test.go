package schedule

import (
	"slices"
	"testing"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/master/state"
)

var gpu = []string{"gpu"}

func TestLabels(t *testing.T) {
	c := newShared(t, Worker{ID: "cpu", Slots: 2}, Worker{ID: "gpu", Slots: 1, Labels: gpu, Dedicated: true})
	c.submit("a", 9, 0, plan.Needs{})
	c.submit("x", 9, 0, plan.Needs{Labels: []string{"eu", "gpu"}})
	wantStarts(t, c.assign(), "a0:cpu a1:cpu")
	c.submit("b", 9, 0, plan.Needs{Labels: gpu})
	c.submit("ag", 9, 0, plan.Needs{Labels: gpu})
	wantStarts(t, c.assign(), "b0:gpu") // and no extra attempt

	// The users take turns, although one of them has more slots elsewhere.
	wantStarts(t, c.finish(2), "ag0:gpu")
	wantStarts(t, c.finish(2), "b1:gpu")
}

func TestMemoryRequests(t *testing.T) {
	large := Worker{ID: "large", Slots: 8, MemoryBytes: 300}
	c := newShared(t, Worker{ID: "small", Slots: 8, MemoryBytes: 149}, large)
	c.submit("a", 9, 0, plan.Needs{MemoryBytes: 100})
	wantStarts(t, c.assign(), "a0:large a1:large")

	large.Running = []state.AttemptID{c.running[0].Attempt, c.running[1].Attempt}
	wantStarts(t, Assign(c.m.Active(), []Worker{large}, Args{Term: 2}), "") // a new leader

	c.submit("al", 1, 0, plan.Needs{MemoryBytes: 200})
	wantStarts(t, c.finish(0), "") // the smaller tasks don't starve it
	wantStarts(t, c.finish(0), "al0:large")
	wantStarts(t, c.finish(0), "a2:large a3:large")
}

func TestUniversalWorker(t *testing.T) {
	c := newShared(t, Worker{ID: "w", Slots: 8, Universal: true, MemoryBytes: 10})
	c.submit("a", 9, 0, plan.Needs{Labels: gpu, MemoryBytes: 100})
	wantStarts(t, c.assign(), "a0:w")
	wantStarts(t, c.finish(0), "a1:w")
}

func TestRetryOnLargerWorker(t *testing.T) {
	c := newShared(t, Worker{ID: "s1", Slots: 30, MemoryBytes: 1000}, Worker{ID: "s2", Slots: 20, MemoryBytes: 1010})
	c.submit("a", 3, 0, plan.Needs{})
	wantStarts(t, c.assign(), "a0:s1 a1:s1 a2:s1")
	if c.HasLarger(c.running[0].Attempt) {
		t.Error("a worker of about the same size counts as larger")
	}
	c.Put(Worker{ID: "large", Slots: 8, MemoryBytes: 2500})
	for _, s := range slices.Clone(c.running) {
		if !c.HasLarger(s.Attempt) {
			t.Error("the large worker does not count")
		}
		mustApply(t, c.m, state.Fail{Attempt: s.Attempt, Class: fault.Interrupted, Worker: "s1", Epoch: epochOf(c.m, "s1"), ExceededBytes: 1000, At: c.args.Now})
		c.End(s.Attempt)
	}
	wantStarts(t, c.assign(), "a0:large a1:large")
	c.SetSlots("large", 0)
	wantStarts(t, c.assign(), "a2:s2") // rather than waiting forever
}

// TestCrowdedOut has a task that is killed again and again on the largest worker, whose memory another user has asked for.
func TestCrowdedOut(t *testing.T) {
	c := newShared(t, Worker{ID: "large", Slots: 8, MemoryBytes: 3000})
	c.submit("a", 9, 0, plan.Needs{MemoryBytes: 1000})
	c.assign()
	c.submit("b", 1, 0, plan.Needs{})
	for range reserveAfter {
		wantStarts(t, c.assign(), "b0:large")
		id := c.running[2].Attempt
		mustApply(t, c.m, state.Fail{Attempt: id, Class: fault.Interrupted, Worker: "large", Epoch: epochOf(c.m, "large"), ExceededBytes: 2991, At: c.args.Now})
		c.End(id)
		c.running, c.args.Now = c.running[:2], c.args.Now.Add(state.LongestPause)
		c.Put(Worker{ID: "small", Slots: 30, MemoryBytes: 1000})
	}
	wantStarts(t, c.assign(), "")
	wantStarts(t, c.finish(0), "")
	wantStarts(t, c.finish(0), "b0:large")
	if got := c.running[0].MemoryBytes; got != 1994 {
		t.Errorf("it gets %d bytes", got)
	}
	wantStarts(t, c.finish(0), "a2:large a3:large")
}

func TestDedicatedSlotsAreNoShare(t *testing.T) {
	c := newShared(t, Worker{ID: "cpu", Slots: 4}, Worker{ID: "gpu", Slots: 20, Labels: gpu, Dedicated: true})
	c.submit("g", 500, 0, plan.Needs{Labels: gpu})
	c.submit("x", 9, 0, plan.Needs{Labels: []string{"typo"}})
	c.submit("a", 500, 0, plan.Needs{})
	c.wantSlots(0, "a:4 g:20")
	c.submit("gp", 500, 0, plan.Needs{})
	c.wantSlots(0, "a:4 g:22")
	c.wantSlots(60, "a:2 g:22")
}

func TestLimitIsSharedWithPlainJobs(t *testing.T) {
	c := newShared(t, Worker{ID: "cpu", Slots: 4}, Worker{ID: "gpu", Slots: 4, Labels: gpu, Dedicated: true})
	c.args.Quotas["a"] = state.Quota{MaxSlots: 2}
	c.submit("ag", 9, 0, plan.Needs{Labels: gpu})
	c.assign()
	c.submit("a", 9, 0, plan.Needs{})
	wantStarts(t, c.finish(0), "a0:cpu")
	wantStarts(t, c.finish(0), "ag2:gpu")
}

func TestClaimOfBusyUser(t *testing.T) {
	c := newShared(t, Worker{ID: "small", Slots: 20, MemoryBytes: 100}, Worker{ID: "large", Slots: 4, MemoryBytes: 300})
	c.submit("b", 9, 0, plan.Needs{MemoryBytes: 100})
	c.assign()
	c.submit("a", 9, 0, plan.Needs{})
	c.submit("al", 1, 0, plan.Needs{MemoryBytes: 200})
	c.assign()
	wantStarts(t, c.finish(0), "")
	wantStarts(t, c.finish(0), "al0:large")
}

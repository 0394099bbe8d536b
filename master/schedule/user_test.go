package schedule

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// shared is a Scheduler with its state and its running attempts. A job belongs to the user whose name is its first letter.
type shared struct {
	*Scheduler
	t       *testing.T
	m       *state.Machine
	args    Args
	running []Start // the oldest first
}

func newShared(t *testing.T, workers ...Worker) *shared {
	t.Helper()
	c := &shared{Scheduler: New(), t: t, m: state.New(), args: Args{Term: 1, Now: time.Unix(1000, 0), Quotas: map[string]state.Quota{}}}
	for _, w := range workers {
		c.Put(w)
	}
	return c
}

func (c *shared) submit(id string, tasks, priority int, needs plan.Needs) {
	g := &plan.Graph{Job: id, Nodes: addChain(nil)}
	g.Nodes[0].Needs = needs
	planNext(c.t, c.m, mustApply(c.t, c.m, planlog.New().Submit(state.Submit{
		ID: id, User: id[:1] + " from " + id, Graph: g, Splits: map[int][]plan.Split{0: make([]plan.Split, tasks)},
		Settings: state.Settings{SingleAttempts: true, Priority: priority},
	})))
}

func (c *shared) assign() Decision {
	c.args.Now = c.args.Now.Add(time.Minute)
	d := c.Assign(c.m.Active(), c.args)
	c.args.Next += uint64(len(d.Starts))
	c.running = append(c.running, d.Starts...)
	return d
}

// finish commits the ith running attempt, and decides again.
func (c *shared) finish(i int) Decision {
	commit(c.t, c.m, c.running[i].Attempt, c.args.Now)
	c.End(c.running[i].Attempt)
	c.running = slices.Delete(c.running, i, i+1)
	return c.assign()
}

// wantSlots finishes so many attempts, the oldest first, and checks how many each user has then.
func (c *shared) wantSlots(after int, want string) {
	c.t.Helper()
	for c.assign(); after > 0; after-- {
		c.finish(0)
	}
	slots := map[string]int{}
	for _, s := range c.running {
		slots[s.Attempt.Job[:1]]++
	}
	if got := fmt.Sprint(slots); got != "map["+want+"]" {
		c.t.Fatalf("the users have %s, want %s", got, want)
	}
}

func TestUsersShareSlots(t *testing.T) {
	c := newShared(t, Worker{ID: "w1", Slots: 6}, Worker{ID: "w2", Slots: 6})
	for i := range 40 {
		c.submit(fmt.Sprint("a", i), 50, state.MaxPriority, plan.Needs{})
	}
	c.wantSlots(0, "a:24")
	c.submit("b", 500, -state.MaxPriority, plan.Needs{})
	c.wantSlots(0, "a:24 b:6") // at once
	c.wantSlots(40, "a:6 b:6")
	c.args.Quotas["b"] = state.Quota{Weight: 3}
	c.wantSlots(20, "a:3 b:9")
	c.args.Quotas["b"] = state.Quota{Weight: 3, MaxSlots: 2}
	c.wantSlots(20, "a:10 b:2")
	c.args.Quotas["a"] = state.Quota{MaxSlots: 1}
	c.wantSlots(20, "a:1 b:2")
}

func TestSmallJobBesideOwnLargeOne(t *testing.T) {
	c := newShared(t, Worker{ID: "w1", Slots: 8})
	c.submit("a", 50, 0, plan.Needs{})
	c.submit("b", 50, 0, plan.Needs{})
	c.wantSlots(0, "a:4 b:4")
	c.submit("as", 50, 0, plan.Needs{})
	wantStarts(t, c.assign(), "as0:w1 as1:w1")
	c.wantSlots(20, "a:4 b:4")
}

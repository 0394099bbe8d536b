package sim

import (
	"slices"
	"time"

	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/plan"
)

// callOperator is an operator that calls a service for each record.
type callOperator struct {
	concurrency int // of each task
	perRecord   int // requests
	limits      []*limit
	weighted    bool
	pauses      int                  // the service asks for a pause after one in so many calls; zero if it never does
	saved       map[request]bool     // the store of saved results
	callers     map[request]*attempt // that made the latest call
}

// request identifies what a call asks for.
type request uint64

// limit is a rate limit. All jobs of a world choose from the same few.
type limit struct {
	name string
	cost time.Duration // zero: it only has pauses
	keys uint64
}

// drawLimits chooses a world's rate limits.
func (w *world) drawLimits() {
	w.limits = []*limit{
		{name: "api", cost: w.skewed(time.Millisecond, 100*time.Millisecond), keys: 1},
		{name: "tokens", cost: w.skewed(time.Millisecond, 50*time.Millisecond), keys: 1},
		{name: "host", cost: w.skewed(10*time.Millisecond, time.Second), keys: 5},
		{name: "service", keys: 1},
	}
}

func newCallOperator(w *world) *callOperator {
	o := &callOperator{
		concurrency: 1 + w.rand.IntN(8), perRecord: 1 + w.rand.IntN(8), weighted: w.chance(1, 3), pauses: pick(w, []int{0, 20}),
		saved: map[request]bool{}, callers: map[request]*attempt{},
	}
	for len(o.limits) == 0 {
		o.limits = slices.DeleteFunc(slices.Clone(w.limits), func(*limit) bool { return w.chance(1, 2) })
	}
	return o
}

// charges returns what the call for a request takes from its limits.
func (o *callOperator) charges(q request) (charges []ratelimit.Charge) {
	for _, l := range o.limits {
		c := ratelimit.Charge{Bucket: ratelimit.BucketOf(l.name, string(rune('a'+uint64(q)%l.keys))), Cost: l.cost}
		if o.weighted {
			c.Cost *= time.Duration(1 + q>>32%3)
		}
		charges = append(charges, c)
	}
	return charges
}

// caller makes the calls of an attempt.
type caller struct {
	attempt  *attempt
	operator *callOperator
	executor *executor
	missing  []request         // neither saved nor under way
	waiting  []*ratelimit.Call // for their limits
	open     int               // calls that wait or are in flight
	unsaved  []request         // answered since the last save
}

// saveEvery is how often an attempt saves its results.
const saveEvery = time.Second

// callOperator returns the operator whose calls the attempt's stage makes, or nil.
func (t *attempt) callOperator() *callOperator { return t.job.calls[t.job.stages[t.id.Stage].Root] }

// call calls for the attempt's requests that have no saved result. Then the attempt does its work.
func (t *attempt) call() {
	o := t.callOperator()
	if t.over || o == nil {
		t.work()
		return
	}
	c := &caller{attempt: t, operator: o, executor: t.agent.executorOf(t.job)}
	root := t.job.stages[t.id.Stage].Root
	for p := t.order.GetTask().GetLo(); p < t.order.GetTask().GetHi(); p++ {
		for _, r := range partition(t.reads[root], root, plan.Run{Lo: int(p), Hi: int(p) + 1}) {
			for k := range o.perRecord {
				if q := request(mix(uint64(r) + uint64(k))); !o.saved[q] && !slices.Contains(c.missing, q) {
					c.missing = append(c.missing, q)
				}
			}
		}
	}
	t.caller = c
	t.agent.process.every(saveEvery, func() bool {
		c.save()
		return !t.over
	})
	c.next()
}

// next begins as many calls as the concurrency allows.
func (c *caller) next() {
	for ; c.open < c.operator.concurrency && len(c.missing) > 0; c.missing = c.missing[1:] {
		c.open++
		c.wait(c.missing[0])
	}
	if c.open == 0 {
		c.save()
		c.attempt.work()
	}
}

// wait makes a call when its limits allow that.
func (c *caller) wait(q request) {
	t, x := c.attempt, c.executor
	var granted *grant
	grants := 0
	call := &ratelimit.Call{Charges: c.operator.charges(q)}
	call.Wake = func(after time.Duration) {
		if x.receiving != nil {
			granted, grants = x.receiving, grants+1
			granted.repeated = granted.repeated || grants > maxMisses
		}
		t.agent.process.after(after, func() {
			if !t.over && x.try(call) {
				c.waiting = slices.DeleteFunc(c.waiting, func(o *ratelimit.Call) bool { return o == call })
				t.agent.world.service.called(c, q, call.Charges, granted)
				c.fly(q, call.Charges)
			}
		})
	}
	c.waiting = append(c.waiting, call)
	call.Wake(0)
}

// fly waits for the answer to a call.
func (c *caller) fly(q request, charges []ratelimit.Charge) {
	t, w := c.attempt, c.attempt.agent.world
	t.agent.process.after(w.skewed(time.Millisecond, 200*time.Millisecond), func() {
		switch {
		case t.over:
		case c.operator.pauses > 0 && w.chance(1, c.operator.pauses):
			delete(c.operator.callers, q) // the call was refused, so the next one repeats nothing
			c.executor.pause(ratelimit.Pause{Bucket: pick(w, charges).Bucket, For: w.skewed(10*time.Millisecond, 3*time.Second)})
			c.wait(q)
		default:
			c.unsaved = append(c.unsaved, q)
			c.open--
			c.next()
		}
	})
}

func (c *caller) save() {
	if c.attempt.over {
		return
	}
	if w := c.attempt.agent.world; slices.ContainsFunc(c.unsaved, func(q request) bool { return !c.operator.saved[q] }) {
		w.progress = w.now // under a low rate limit, one task may take longer than finishWithin
	}
	for _, q := range c.unsaved {
		c.operator.saved[q] = true
	}
	c.unsaved = nil
}

// cancel ends the waits of an attempt that has ended.
func (c *caller) cancel() {
	for _, call := range c.waiting {
		c.executor.gate.Cancel(call)
	}
	c.executor.flush()
}

package worker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/sys/machine"
)

// codeBytes is how much of what an executor has mapped from files does not count against it. Its program and plugin alone can exceed the slack,
// depending on how the kernel has cached them, and the kernel can drop such pages.
const codeBytes = 64 << 20

// used returns the memory that counts against an executor.
func (c *child) used() int64 { return c.resident - min(c.mapped, codeBytes) }

// excess returns by how much an executor is too large for a share.
func (c *child) excess(limit int64) int64 { return c.used() - limit - slack(limit) }

// slack is how much more than its share an executor may have resident, because its runtime and garbage collector need
// that.
func slack(limit int64) int64 { return limit/10 + 64<<20 }

// residentBytes returns the memory of the executors and the outputs, at the last check.
func (a *agent) residentBytes() int64 {
	total, _ := a.outputs.used()
	code := int64(0) // executors share most of it
	for c := range a.children {
		total, code = total+c.used(), max(code, c.resident-c.used())
	}
	return total + code
}

// memoryAdvice ends the errors of executors that have used too much memory.
const memoryAdvice = "say what each task needs with engine.RunOn, give the worker more with --memory, or run fewer jobs at once"

// checkMemory measures the executors, and frees memory if they and the outputs together exceed the worker's.
func (a *agent) checkMemory(now time.Time) {
	var live []*child
	var ending int64
	for c := range a.children {
		if c.resident, c.mapped = machine.ResidentAndMapped(c.pid()); c.job != nil {
			c.job.notePeak(c.resident + c.programBytes.Load())
		}
		if c.killReason != nil {
			ending += c.used()
		} else if c.job != nil {
			live = append(live, c)
		}
	}
	a.share() // attempts have ended, and executors have become idle
	short := a.residentBytes() - a.config.MemoryBytes
	if short <= 0 {
		return
	}
	for c := range a.children {
		if c.excess(c.allowed()) > 0 && !c.dumping.IsZero() && now.Sub(c.dumping) > a.config.waits.evict {
			c.process.kill()
		}
	}
	if short > ending && len(live) > 0 {
		a.relieve(now, live, short-ending)
	}
}

// relieve frees some of the memory that is short. It ends idle executors, or else kills one of the user who is furthest above their share.
func (a *agent) relieve(now time.Time, live []*child, short int64) {
	s, used := a.divide(a.hasShare), map[string]int64{}
	for _, c := range live {
		used[c.user()] += c.used() - c.asked
	}
	over := func(c *child) int64 { return used[c.user()] - s.ofUser(c.user()) }
	// Many executors can crowd out other users although each is within its slack.
	crowds := func(c *child) bool { return len(used) > 1 && over(c) > slack(s.ofUser(c.user())) }
	slices.SortFunc(live, func(c, d *child) int {
		return cmp.Or(cmp.Compare(over(d), over(c)), cmp.Compare(d.excess(d.allowed()), c.excess(c.allowed())))
	})
	freed := int64(0)
	for _, c := range live {
		if freed < short && c.job.canLoseExecutor() && (!a.hasShare(c) || crowds(c)) {
			c.evict()
			freed += c.used()
		}
	}
	switch worst := live[0]; {
	case freed > 0 || worst.killReason != nil: // the next check sees who is to blame without them
	case short <= a.config.MemoryBytes/2 && now.Sub(worst.lowered) < a.config.waits.shrink: // it gets time to adapt
	case worst.excess(worst.allowed()) > 0:
		if !a.evictExtra(now, worst, s) {
			a.killForMemory(worst)
		}
	case crowds(worst) && s.users[worst.user()].executors > 1:
		a.killExecutor(worst, &killReason{what: "the jobs of its user have more than their share of this worker's memory: run fewer jobs at once", class: fault.Interrupted})
	}
}

// evict ends an executor without attempts. One that has run tasks may close its resources first.
func (c *child) evict() {
	if !c.stages {
		c.discard()
		return
	}
	c.dismiss()
}

// evictExtra makes room for an executor that had enough memory until other jobs got extra attempts beside it. It reports whether those give way.
// They don't give way to another user who has several executors, because extra attempts are how they get past a flood of jobs.
func (a *agent) evictExtra(now time.Time, crowded *child, s shares) (evicting bool) {
	givesWay := func(c *child) bool {
		return c.stages && c.job.extraSince.After(crowded.job.extraSince) && (c.user() == crowded.user() || s.users[crowded.user()].executors == 1)
	}
	if without := a.divide(func(c *child) bool { return a.hasShare(c) && !givesWay(c) }); crowded.excess(without.of(crowded)+crowded.asked) > 0 {
		return false
	}
	for c := range a.children {
		if !givesWay(c) {
			continue
		}
		if crowded.lowered, evicting = now, true; c.killReason == nil {
			a.killExecutor(c, &killReason{what: "the worker has no memory for this job beside those that fill its slots, so the task waits for a slot", class: fault.Interrupted})
		}
	}
	return evicting
}

// killForMemory kills an executor that exceeds its share. Its job is not to blame if the share has fallen, or if it would fit this worker alone.
func (a *agent) killForMemory(c *child) {
	stages := map[int32]bool{}
	for _, t := range c.job.attempts {
		stages[t.order.GetTask().GetStage()] = true
	}
	// The agent sees only the size of the process, not what holds the memory.
	what := fmt.Sprintf("the job used %d MiB on this worker, but its share is %d MiB, while it ran these operators (%s): "+
		"%s; a job's memory includes the engine's buffers, its current records and any values that its functions keep",
		c.resident>>20, c.allowed()>>20, abbreviate(c.job.operators(stages)), memoryAdvice)
	class := fault.User
	if c.allowed() < c.granted || c.used() <= a.config.aloneBytes() {
		class = fault.Interrupted
	}
	a.killExecutor(c, &killReason{what: what, class: class, outOfMemory: true})
}

// noteExtra updates extraSince for a new attempt.
func (j *job) noteExtra(extra bool) {
	for _, t := range j.attempts {
		extra = extra && (t.order.GetExtra() || t.isStep())
	}
	if !extra {
		j.extraSince = time.Time{}
	} else if j.extraSince.IsZero() {
		j.extraSince = time.Now()
	}
}

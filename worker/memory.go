package worker

import (
	"fmt"
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/machine"
)

// The worker promises no more memory than it has. One part is for outputs, which are counted before they are written.
// The rest is divided equally among the executors that run tasks. An executor promises its attempts less than its
// share: see package executor. The agent, a spare executor and those that only perform steps are not included.

// blockShare is the fraction of the memory that is for outputs.
const blockShare = 4

// blockBytes returns the memory for outputs.
func (c *Config) blockBytes() int64 { return c.MemoryBytes / blockShare }

// shareBytes returns how much each executor may use.
func (a *agent) shareBytes() int64 {
	busy := int64(0)
	for c := range a.children {
		if c.stages && c.hasShare() {
			busy++
		}
	}
	return (a.config.MemoryBytes - a.config.blockBytes()) / max(busy, 1)
}

// hasShare reports whether an executor will keep its memory for a while. Printing its stacks may take long.
func (c *child) hasShare() bool { return c.killReason == nil || !c.dumping.IsZero() }

// share tells executors their new shares if these have changed.
func (a *agent) share() {
	limit := a.shareBytes()
	for c := range a.children {
		if c.job == nil || !c.hasShare() || c.limit == limit {
			continue
		}
		if limit < c.limit {
			c.lowered = time.Now()
		}
		c.limit = limit
		c.send(&api.AgentMessage{Message: &api.AgentMessage_Limits{Limits: &api.SetLimits{MemoryBytes: limit}}})
	}
}

// codeBytes is how much of what an executor has mapped from files does not count against it. Its program and plugin alone can exceed the slack,
// depending on how the kernel has cached them, and the kernel can drop such pages.
const codeBytes = 64 << 20

// excess returns by how much an executor is too large for a share.
func (c *child) excess(limit int64) int64 {
	return c.resident - min(c.mapped, codeBytes) - limit - slack(limit)
}

// slack is how much more than its share an executor may have resident, because its runtime and garbage collector need
// that.
func slack(limit int64) int64 { return limit/10 + 64<<20 }

// residentBytes returns the memory of the executors and the outputs, at the last check.
func (a *agent) residentBytes() int64 {
	total, _ := a.outputs.used()
	for c := range a.children {
		total += c.resident
	}
	return total
}

// checkMemory kills the executor that exceeds its share the most, if all together exceed the worker's memory. An
// executor whose share was lowered gets time to adapt, unless far too much memory is used.
func (a *agent) checkMemory(now time.Time) {
	for c := range a.children {
		if c.resident, c.mapped = machine.ResidentAndMapped(c.pid()); c.job != nil {
			c.job.notePeak(c.resident + c.programBytes.Load())
		}
	}
	total := a.evictIdle(a.residentBytes())
	if total <= a.config.MemoryBytes {
		return
	}
	urgent := total > a.config.MemoryBytes+a.config.MemoryBytes/2
	var worst *child
	excess := int64(0)
	for c := range a.children {
		e := c.excess(c.limit)
		switch {
		case e > 0 && !c.dumping.IsZero() && now.Sub(c.dumping) > a.config.waits.evict:
			c.process.kill()
		case c.job == nil || c.killReason != nil || !urgent && now.Sub(c.lowered) < a.config.waits.shrink:
		case e > excess:
			worst, excess = c, e
		}
	}
	if worst == nil || a.evictExtra(now, worst) {
		return
	}
	stages := map[int32]bool{}
	for _, t := range worst.job.attempts {
		stages[t.order.GetTask().GetStage()] = true
	}
	// The agent sees only the size of the process, not what holds the memory.
	what := fmt.Sprintf("the job used %d MiB on this worker, but its share is %d MiB, while it ran these operators (%s): "+
		"give the worker more with --memory, or run fewer jobs at once; a job's memory includes the engine's buffers, its current records and any values that its functions keep",
		worst.resident>>20, worst.limit>>20, abbreviate(worst.job.operators(stages)))
	class := fault.User
	if worst.limit < worst.granted { // the job may have fitted when it started; its next executor starts with the current share
		class = fault.Interrupted
	}
	a.killExecutor(worst, &killReason{what: what, class: class})
}

// evictIdle discards executors that wait for their first task until total fits the worker's memory, and returns what is left of total.
// They have no share, but a preload may have taken much memory. One that has performed a step may hold a connector's plan, and stays.
func (a *agent) evictIdle(total int64) int64 {
	for c := range a.children {
		if j := c.job; total > a.config.MemoryBytes && j != nil && !c.stages && c.dumping.IsZero() && len(j.attempts) == 0 && (c.unused || !j.stepsNeedPlugin()) {
			c.discard()
			total -= c.resident
		}
	}
	return total
}

// evictExtra makes room for an executor that had enough memory until other jobs got extra attempts beside it. It reports whether those give way.
func (a *agent) evictExtra(now time.Time, crowded *child) (evicting bool) {
	var extra []*child
	others := int64(0)
	for c := range a.children {
		if c.stages && c.job.extraSince.After(crowded.job.extraSince) {
			extra = append(extra, c)
		} else if c.stages && c.hasShare() {
			others++
		}
	}
	if limit := (a.config.MemoryBytes - a.config.blockBytes()) / max(others, 1); crowded.excess(limit) > 0 {
		return false
	}
	for _, c := range extra {
		if crowded.lowered = now; c.killReason == nil {
			a.killExecutor(c, &killReason{what: "the worker has no memory for this job beside those that fill its slots, so the task waits for a slot", class: fault.Interrupted})
		}
	}
	return len(extra) > 0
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

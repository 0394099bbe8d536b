package worker

import (
	"time"

	"fletch/internal/base/sys/confine"
	"fletch/internal/base/sys/machine"
)

// The kernel divides the cores among threads or control groups, so the user with the most jobs would get the most. With control groups, their
// weights correct that. Without them a process can only be given a lower priority, and never a higher one again. So users who have computed
// for a while all get the same low one, and a small job goes ahead of them.

// lightCPU is how long a user's jobs may have used each core before their priority is lowered.
const lightCPU = 2 * time.Second

// cpuShare is how the kernel should treat an executor.
type cpuShare struct {
	weight int  // of its control group
	low    bool // its priority
}

// trackCPU updates what each user has recently computed beyond a quarter of the cores. So a stream of short jobs counts as a long one does.
func (a *agent) trackCPU(elapsed time.Duration) {
	most, forgiven := 2*lightCPU*time.Duration(a.config.Parallelism), elapsed*time.Duration(a.config.Parallelism)/4
	recent := map[string]time.Duration{}
	for user, cpu := range a.recentCPU {
		if left := min(cpu, most) - forgiven; left > 0 {
			recent[user] = left
		}
	}
	for c := range a.children {
		if total := time.Duration(c.cpuNanos.Load()); c.job != nil {
			recent[c.user()] += total - c.trackedCPU
			c.trackedCPU = total
		}
	}
	a.recentCPU = recent
}

// shareCPU divides the cores among users. A worker that has only had one user at a time changes nothing.
func (a *agent) shareCPU() {
	type load struct {
		cpu  time.Duration
		busy int // executors
	}
	users, contested, heaviest := map[string]load{}, false, 1
	for _, j := range a.jobs {
		if j.order == nil {
			continue // it only has outputs here
		}
		u := users[j.order.GetUser()]
		if u.cpu += time.Duration(j.usage.cpuNanos); j.child != nil {
			u.cpu, u.busy = u.cpu+time.Duration(j.child.cpuNanos.Load()), u.busy+min(len(j.attempts), 1)
			contested = contested || j.child.cpu != cpuShare{}
		}
		users[j.order.GetUser()], heaviest = u, max(heaviest, int(j.order.GetWeight()))
	}
	if !contested && len(users) < 2 {
		return
	}
	for c := range a.children {
		if c.job == nil {
			continue
		}
		u := users[c.user()]
		c.setCPU(cpuShare{
			weight: max(confine.UserWeight*max(int(c.job.order.GetWeight()), 1)/heaviest/max(u.busy, 1), 1),
			low:    c.cpu.low || max(u.cpu, a.recentCPU[c.user()]) > lightCPU*time.Duration(a.config.Parallelism),
		})
	}
}

// setCPU passes a new share to the executor's actor. If that is busy, a later call does.
func (c *child) setCPU(s cpuShare) {
	if s == c.cpu {
		return
	}
	select {
	case c.cpuShares <- s:
		c.cpu = s
	default:
	}
}

// applyCPU applies an executor's shares until it has exited.
func (c *child) applyCPU(w *Worker, group *confine.Group, exited <-chan struct{}) {
	for low := false; ; {
		select {
		case s := <-c.cpuShares:
			if err := group.SetWeight(s.weight); err != nil {
				w.config.Log.Debug("could not set an executor's share of the cores", "error", err)
			}
			if s.low && !low {
				low = true
				machine.LowerPriority(c.process.pid())
			}
		case <-exited:
			return
		}
	}
}

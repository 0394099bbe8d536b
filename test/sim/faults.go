package sim

import (
	"maps"
	"slices"
	"time"

	"fletch/fault"
)

// luck says which faults a world has.
type luck struct {
	every     time.Duration // mean time between two faults; zero if there are none
	until     time.Duration // when they stop
	kinds     []func(*world)
	failures  int           // one in so many attempts fails; zero if none does
	undecided int           // the outcome of one in so many batches of commands is unknown; zero if none is
	duty      time.Duration // the longest time that planning and steps take
	moves     bool          // a restarted worker has another address
}

// kinds are the faults. Each of them ends after a while.
var kinds = []func(*world){
	(*world).killWorker, (*world).stopWorker, (*world).drainWorker, (*world).reclaimWorker, (*world).pauseWorker, (*world).killExecutor, (*world).loseBlocks,
	(*world).killMaster, (*world).stopMaster, (*world).restartMasters, (*world).electMaster,
	(*world).cutWay, (*world).isolate, (*world).tearConnection, (*world).slowDown, (*world).unmount,
}

// drawLuck chooses which faults there are, how often, and for how long.
func (w *world) drawLuck() {
	w.luck = luck{duty: w.skewed(10*time.Millisecond, 3*time.Second), moves: w.chance(1, 2)}
	if w.chance(1, 10) {
		return // a world without faults
	}
	for _, kind := range kinds {
		if w.chance(1, 2) {
			w.luck.kinds = append(w.luck.kinds, kind)
		}
	}
	w.luck.until = w.skewed(5*time.Second, w.scale.faults)
	w.luck.every = w.skewed(200*time.Millisecond, 20*time.Second)
	if w.chance(1, 2) {
		w.luck.failures = 2 + w.rand.IntN(30)
	}
	if w.chance(1, 3) {
		w.luck.undecided = 2 + w.rand.IntN(30)
	}
	if w.chance(1, 3) {
		w.skew = w.skewed(time.Millisecond, time.Hour)
	}
}

// strike makes a fault happen, and schedules the next one.
func (w *world) strike() {
	if w.now >= w.luck.until || len(w.luck.kinds) == 0 {
		return
	}
	w.troubled = true
	pick(w, w.luck.kinds)(w)
	w.after(w.between(0, 2*w.luck.every), w.strike)
}

// lasts chooses how long a fault lasts: short or long compared with the masters' deadlines.
func (w *world) lasts() time.Duration { return w.skewed(50*time.Millisecond, 40*time.Second) }

func (w *world) killWorker() {
	o := pick(w, w.workers)
	if o.agent == nil {
		return
	}
	machine := w.chance(1, 3)
	w.happened(o.id, "killed", map[bool]string{true: "its machine is gone"}[machine])
	o.kill(machine)
	o.comeBack(w.lasts())
}

func (w *world) stopWorker() {
	if a := pick(w, w.workers).agent; a != nil {
		w.stopProcess(a.process)
	}
}

func (w *world) stopMaster() { w.stopProcess(pick(w, w.masters).process) }

func (w *world) stopProcess(p *process) {
	if p.ended || p.stopped {
		return
	}
	w.happened(p.name, "stopped", "")
	p.stop()
	w.after(w.lasts(), func() {
		w.happened(p.name, "goes on", "")
		p.resume()
	})
}

func (w *world) drainWorker() {
	o := pick(w, w.workers)
	a := o.agent
	if a == nil || a.process.stopped || a.leaving.begun {
		return
	}
	within := w.lasts()
	if l := w.raft.leader; l != nil && l.leaderTerm != nil && w.chance(1, 2) {
		if _, err := l.leaderTerm.leader.Drain(o.id, within); err != nil {
			return // it is not connected
		}
	} else {
		a.bid(within)
	}
	o.comeBack(within)
}

// pauseWorker ends a worker's process normally, as for a restart or permanently.
func (w *world) pauseWorker() {
	o := pick(w, w.workers)
	if o.agent == nil || o.agent.process.stopped || o.agent.leaving.pauses {
		return
	}
	o.agent.pause(w.lasts())
	o.comeBack(w.lasts())
}

// killExecutor ends the process in which a worker runs the attempts of a job. What these had written before remains.
func (w *world) killExecutor() {
	a := pick(w, w.workers).agent
	if a == nil || a.process.stopped || len(a.attempts) == 0 {
		return
	}
	j := pick(w, a.attempts).job
	w.happened(a.id, "loses", "the executor of "+j.id)
	for _, t := range slices.Clone(a.attempts) {
		if t.job == j && w.plannedFailures.mayFail(t) {
			t.fail(fault.Interrupted, "its executor was killed")
		}
	}
	j.loaded = 0
	a.endSteps(j, fault.Interrupted)
	a.dropExecutor(j)
}

func (w *world) loseBlocks() {
	a := pick(w, w.workers).agent
	if a == nil || len(a.held) == 0 {
		return
	}
	name := pick(w, slices.Sorted(maps.Keys(a.held)))
	w.happened(a.id, "loses", "the blocks of "+name)
	delete(a.held, name)
}

func (w *world) killMaster() {
	m := pick(w, w.masters)
	if m.process.ended {
		return
	}
	w.happened(m.name, "killed", "")
	m.kill(w.chance(1, 3))
	w.after(w.lasts(), m.restart)
}

func (w *world) restartMasters() {
	for _, m := range w.masters {
		if !m.process.ended {
			w.happened(m.name, "killed", "with all others")
			m.kill(false)
		}
		w.after(w.between(0, time.Second), m.restart)
	}
}

// electMaster makes another master lead, or the same one again, while everything is healthy.
func (w *world) electMaster() { w.raft.elect() }

// unmount removes the jobs' files from the machine of one worker, unless another machine lacks them already.
func (w *world) unmount() {
	if w.unmounted != nil {
		return
	}
	w.unmounted = pick(w, w.workers)
	w.happened(w.unmounted.id, "lacks a mount", "")
	w.after(w.lasts(), func() {
		w.happened(w.unmounted.id, "has its mount again", "")
		w.unmounted = nil
	})
}

// hosts returns all machines.
func (w *world) hosts() []*host {
	var hosts []*host
	for _, m := range w.masters {
		hosts = append(hosts, m.host)
	}
	for _, o := range w.workers {
		hosts = append(hosts, o.host)
	}
	return hosts
}

// cutWay blocks everything from one machine to another.
func (w *world) cutWay() {
	hosts := w.hosts()
	c := cut{pick(w, hosts), pick(w, hosts)}
	w.happened(c.from.name, "can't reach", c.to.name)
	w.network.cuts = append(w.network.cuts, c)
	w.after(w.lasts(), func() {
		if i := slices.Index(w.network.cuts, c); i >= 0 {
			w.network.cuts = slices.Delete(w.network.cuts, i, i+1)
		}
	})
}

// isolate blocks everything from a machine, to it, or both.
func (w *world) isolate() {
	h := pick(w, w.hosts())
	way := w.rand.IntN(3)
	h.mute, h.deaf = way != 0, way != 1
	w.happened(h.name, "isolated", [...]string{"hears nobody", "nobody hears it", "both"}[way])
	w.after(w.lasts(), func() { h.mute, h.deaf = false, false })
}

func (w *world) tearConnection() {
	if m := pick(w, w.masters); m.leaderTerm != nil && len(m.leaderTerm.connections) > 0 {
		c := pick(w, m.leaderTerm.connections)
		w.happened(m.name, "connection", "breaks to "+c.end.peer.process.name)
		c.end.tear()
	}
}

// slowDown delays all messages of a machine.
func (w *world) slowDown() {
	h := pick(w, w.hosts())
	h.slow = w.skewed(time.Millisecond, 3*time.Second)
	w.happened(h.name, "slow", h.slow.String())
	w.after(w.lasts(), func() { h.slow = 0 })
}

// heal ends all faults for a healthy core: the network, a quorum of the masters and some of the workers. The others stay as they are, but
// unreachable.
func (w *world) heal() {
	w.happened("world", "heals", "")
	w.troubled = w.troubled || w.now > 0 // machines may be cut off from now on
	w.luck, w.network.cuts = luck{duty: w.luck.duty, moves: w.luck.moves}, nil
	for _, h := range w.hosts() {
		h.mute, h.deaf, h.slow = false, false, 0
	}
	sick := w.rand.IntN((len(w.masters) + 1) / 2)
	for i, k := range w.rand.Perm(len(w.masters)) {
		if m := w.masters[k]; i >= sick {
			m.process.resume()
			m.restart()
		} else {
			m.host.mute, m.host.deaf = true, true
		}
	}
	sick = w.rand.IntN(min(len(w.workers), small.workers)) // the others have to finish everything in time
	for i, k := range w.rand.Perm(len(w.workers)) {
		switch o := w.workers[k]; {
		case i < sick && !w.churn:
			o.host.mute, o.host.deaf = true, true
		case o.agent == nil:
			o.start()
		default:
			o.agent.process.resume()
		}
	}
}

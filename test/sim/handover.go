package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// churnEvery is the distance between the seeds of worlds in which workers only ever leave with notice, and one stays.
const churnEvery = 7

// drawChurn makes the world such a one.
func (w *world) drawChurn() {
	w.churn = true
	w.luck = luck{
		duty: w.luck.duty, moves: w.luck.moves, until: w.scale.faults, every: w.skewed(200*time.Millisecond, 10*time.Second),
		kinds: append(slices.Repeat([]func(*world){(*world).reclaimWorker}, 20), (*world).electMaster),
	}
}

func (w *world) reclaimWorker() { w.reclaim(pick(w, w.workers)) }

// reclaim takes a machine away after a notice, and brings a new one later. The first one stays.
func (w *world) reclaim(o *worker) {
	a := o.agent
	if o == w.workers[0] || a == nil || a.process.stopped || a.leaving.begun {
		return
	}
	a.leaving.reserved = 10 * time.Second
	a.bid(w.skewed(100*time.Millisecond, pick(w, []time.Duration{time.Second, 30 * time.Second})))
	o.comeBack(w.lasts())
}

// copyOutputs takes the order to copy outputs from a worker that leaves.
func (a *agent) copyOutputs(m *api.CopyOrder) {
	if a.job(m.GetJob()) == nil {
		a.jobs = append(a.jobs, &assigned{job: a.world.job(m.GetJob()), producers: map[int32]*api.ProducersOrder{}})
	}
	if w := a.world; w.churn && w.now < w.luck.until && w.chance(1, 8) {
		w.after(w.between(0, 600*time.Millisecond), func() { w.reclaim(a.worker) }) // before, during or just after the move
	}
	j := a.job(m.GetJob())
	for _, name := range m.GetAttempts() {
		answered := false
		report := func(output *written) {
			if answered {
				return
			}
			answered = true
			copied := &api.Copied{Attempt: name}
			switch {
			case a.leaving.begun:
				a.world.stats.Refusals++
				copied.Error = "it is leaving too"
			case output == nil || a.job(j.id) != j:
				copied.Error = "the copy has failed"
			default:
				a.held[name] = output
			}
			a.copied = append(a.copied, copied)
			a.link.news()
		}
		a.process.after(tryTimeout, func() { report(nil) })
		a.process.after(a.world.skewed(time.Millisecond, 500*time.Millisecond), func() {
			a.world.network.call(a.process, m.GetFrom(), func(served any, answer func(any)) { answer(served.(*agent).held[name]) }, func(reply any, _ error) {
				output, _ := reply.(*written)
				report(output)
			})
		})
	}
}

// outlastsHolder sometimes gives notice to a worker that the attempt reads from, and reads only a while later. It reports whether it did.
func (t *attempt) outlastsHolder() bool {
	w := t.agent.world
	if !w.churn || w.now >= w.luck.until || len(t.holders) == 0 || w.scale == large || !w.chance(1, 10) {
		return false
	}
	id, _, _ := strings.Cut(pick(w, t.holders).address, ":")
	w.after(0, func() { w.reclaim(w.byName[id]) })
	t.agent.process.after(w.between(0, 10*time.Second), t.fetch)
	return true
}

// follow redirects an attempt to the holders in a new list.
func (t *attempt) follow(p *api.ProducersOrder) {
	if t.at == len(t.holders) || t.id.Job != p.GetJob() || t.id.Stage != int(p.GetStage()) {
		return
	}
	now := map[string]uint32{}
	for i, name := range p.GetAttempts() {
		now[name] = p.GetHolders()[i]
	}
	for at := range t.holders[t.at:] {
		h := t.holders[t.at+at]
		stay := slices.DeleteFunc(slices.Clone(h.attempts), func(name string) bool {
			i, listed := now[name]
			moved := listed && p.GetEpochs()[i] != h.epoch
			if moved {
				t.agent.world.stats.Redirects++
				t.holders = append(t.holders, holder{address: p.GetWorkers()[i], epoch: p.GetEpochs()[i], attempts: []string{name}})
			}
			return moved
		})
		if t.holders[t.at+at].attempts = stay; len(stay) == 0 { // nothing is left to ask for
			t.holders[t.at+at], t.trouble = holder{address: t.agent.address, epoch: t.epoch}, 0
		}
	}
}

// keptWork checks that notices cost no finished work. A job that has read a source again, or has started over, may need outputs that were
// not needed when their holder left.
func (c *checks) keptWork(command state.Command, j *state.Job, what fmt.Stringer) {
	if c.world.churn && j.Replans+j.Resets+j.Settings.MaxFailedRecords == 0 {
		c.world.violated(handedOver, "%T loses %v, though every worker had notice", command, what)
	}
}

package sim

import (
	"fmt"
	"slices"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// A round changes each record of a loop's state. So a job that skips a round, repeats one, or mixes two has a wrong answer.

// loop repeats a few operators. They may use datasets from outside, but none multiplies the state.
func (d *graphGenerator) loop() {
	w := d.world
	if d.poison || w.scale == large {
		return
	}
	outside := d.usable
	forward := func(in []int) int {
		return d.add(plan.Node{Kind: plan.Exchange, Inputs: in, Exchange: &plan.Shuffle{Partitioning: plan.ByInput}}, false)
	}
	head := forward(d.inputs())
	last := head
	for range w.rand.IntN(4) {
		d.usable = []int{last}
		other := pick(w, []int{last, pick(w, outside)})
		pick(w, []func(){
			d.narrow, d.shuffle, d.deal, d.sort, d.call,
			func() { d.usable = []int{pick(w, outside), last}; d.shuffle() },
			func() { d.joinWith(other, []int{1}) },
			func() { d.joinWith(pick(w, outside), nil) },
			func() { d.broadcastOf(other) },
		})()
		last = d.usable[len(d.usable)-1]
	}
	next := forward([]int{last})
	done := d.add(plan.Node{Kind: plan.Exchange, Order: plan.MakesOrder, Inputs: []int{pick(w, []int{head, last})}, Exchange: &plan.Shuffle{Partitioning: plan.ByNothing}}, false)
	d.graph.Nodes[head].Loop = &plan.Loop{Rounds: 1 + w.rand.IntN(20), Next: next, Done: done}
	d.converges[done] = 1 + w.rand.IntN(30)
	d.usable = append(outside, next)
}

// isNext reports whether a node has the next state of a loop.
func (j *job) isNext(node int) bool {
	_, ok := j.converges[node+1]
	return ok
}

// leave returns what a round makes of the records that come to an exchange. round is the number of rounds before.
func (j *job) leave(node, round int, in []record) []record {
	if after, isDone := j.converges[node]; isDone && round+1 < after {
		return in[:min(len(in), 1)]
	} else if isDone {
		return nil
	}
	if !j.isNext(node) {
		return in
	}
	out := make([]record, len(in))
	for i, r := range in {
		out[i] = record(mix(uint64(r)))
	}
	return out
}

// expire drops the blocks of rounds that are over, as an order says. Nothing may need them.
func (a *agent) expire(job string, o *plan.Orders) {
	j := a.world.raft.truth.Job(job)
	for name, w := range a.held {
		if w.id.Job != job || !o.Expires(name) {
			continue
		}
		if delete(a.held, name); j.Fence(w.id) == nil {
			a.world.violated(roundsBounded, "%s is told to drop the blocks of %s, which still count", a.id, name)
		}
	}
}

// loops checks what a command has done to the loops of a job, and reports whether one has gone back.
func (c *checks) loops(command state.Command, was, j *state.Job) (back bool) {
	w := c.world
	if j.Resets > was.Resets {
		if w.stats.Resets++; j.Resets > w.job(j.ID).damaged {
			w.violated(roundsBounded, "job %s starts over, and none of its pieces was damaged", j.ID)
		}
		return true
	}
	for i, before := range was.Loops {
		l := j.Loops[i]
		if l.Current.Round > before.Current.Round {
			w.stats.Rounds++
		}
		if l.Rollbacks <= before.Rollbacks {
			continue
		}
		w.stats.Rollbacks++
		c.keptWork(command, j, &j.Graph.Nodes[l.Head])
		fail, _ := command.(state.Fail)
		lost := slices.ContainsFunc(before.Current.Blocks, func(p state.Producer) bool {
			of, _ := w.raft.truth.Worker(p.Holder.Worker)
			return of.Epoch != p.Holder.Epoch || slices.Contains(fail.Lost, p.Attempt)
		})
		back = true
		if why := c.whyNotBack(command, j, before, l, lost); why != "" {
			w.violated(roundsBounded, "%T takes loop %d of job %s from round %d back to %d, %s", command, l.Head, j.ID, before.Current.Round, l.Current.Round, why)
		}
	}
	return back
}

// whyNotBack returns why a loop should not have gone back as it has, or "".
func (c *checks) whyNotBack(command state.Command, j *state.Job, before, l *state.Loop, lost bool) string {
	replanned := replacesSplits(command)
	changeable := slices.ContainsFunc(j.Stages, func(s *state.Stage) bool { // and before the loop's end
		return s.Loop != l.Head && (s.OrderDependent || s.Loop != 0) && s.Root < j.Graph.Nodes[l.Head].Loop.Done
	})
	_, changed := c.changesRecords(command, j)
	switch {
	case l.Current.Round == 0 && (replanned || changeable || changed):
		return ""
	case !lost && before.Current.Round > l.Current.Round:
		return "though its state is there"
	case j.Graph.Checkpoints != nil && before.Current.Round-l.Current.Round >= j.Graph.Checkpoints.SaveEvery:
		return fmt.Sprintf("though it saves every %d", j.Graph.Checkpoints.SaveEvery)
	}
	return ""
}

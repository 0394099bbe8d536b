package sim

import (
	"fmt"
	"math"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/master/state"
	"fletch/test/seed"
)

// TestShares lets users with different weights, numbers of jobs and priorities compete for plain workers and for some with a label. Each must
// get their share of both kinds, under every leader.
func TestShares(t *testing.T) {
	for s := seed.Get(t); s < seed.Get(t)+max(uint64(*schedules)/50, 1); s++ {
		w, teams := newContest(s)
		w.run(30*time.Second, func() bool { return false })
		for range 3 {
			if w.checkShares(teams); w.failure != nil {
				break
			}
			leader := w.raft.leader
			leader.kill(false)
			w.after(5*time.Second, leader.restart)
		}
		if w.failure != nil || w.stats.Terms < 3 {
			t.Fatalf("seed %d, after %d terms: %v\n%s", s, w.stats.Terms, w.failure, w.trace.tail())
		}
	}
}

func newContest(seed uint64) (*world, []team) {
	w := emptyWorld(Config{Seed: seed})
	w.luck = luck{duty: 10 * time.Millisecond}
	w.addMasters(3)
	teams, c, gpu := w.addTeams(func() int32 { return 0 }), newClient(w), []string{"gpu"}
	for i := range 10 {
		o := w.addWorker()
		if o.slots, o.slowness = 4, 1; i < 3 {
			o.labels, o.dedicated = gpu, true
		}
	}
	for i, owner := range teams {
		for n := range 2 + i*(3+w.rand.IntN(10)) {
			d := &graphGenerator{world: w, graph: &plan.Graph{Job: "sim"}}
			d.add(plan.Node{Kind: plan.Source, Source: &plan.Input{Items: 1}}, true)
			d.add(plan.Node{Kind: plan.Exchange, Inputs: []int{0}, Exchange: &plan.Shuffle{Partitioning: plan.ByRow, Partitions: 600}}, true)
			d.add(plan.Node{Kind: plan.Narrow, Inputs: []int{1}, Needs: plan.Needs{Labels: gpu[:n%2]}}, true)
			d.add(plan.Node{Kind: plan.Sink, Inputs: []int{2}, Sink: &plan.Location{Path: "out"}}, false)
			j := &job{
				world: w, id: fmt.Sprint(owner.name, n), team: owner, graph: d.graph, perItem: 600, bytes: 1 << 30, pace: w.between(6*time.Second, 10*time.Second),
				settings: state.Settings{Priority: (i - 1) * state.MaxPriority, Partitions: 1},
			}
			w.jobs, w.byID[j.id] = append(w.jobs, j), j
			w.after(time.Duration(len(teams)-i)*time.Second, func() { c.submit(j) }) // the most jobs come first
		}
	}
	return w, teams
}

// checkShares lets some time pass, and compares the slots that the users have filled on average with their weights.
func (w *world) checkShares(teams []team) {
	const seconds = 25
	filled := map[bool]map[team]float64{false: {}, true: {}} // by whether the worker has the label
	for range seconds {
		w.run(w.now+time.Second, func() bool { return false })
		for _, o := range w.workers {
			for _, t := range o.agent.attempts {
				filled[o.dedicated][t.job.team] += 1.0 / seconds
			}
		}
	}
	for labelled, slots := range map[bool]float64{false: 28, true: 12} {
		var all, weights float64
		for _, t := range teams {
			all, weights = all+filled[labelled][t], weights+float64(t.weight)
		}
		for _, t := range teams {
			if fair := all * float64(t.weight) / weights; math.Abs(filled[labelled][t]-fair) > 1.5 || math.Abs(all-slots) > slots/5 {
				w.violated(sharesKept, "the users fill %v of %v slots", filled[labelled], slots)
			}
		}
	}
}

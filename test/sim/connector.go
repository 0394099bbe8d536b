package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// A connector's source has the same items in each plan, but each plan deals them to its splits in another way. So a job that mixes two plans
// has some records twice, and lacks others.

// connectorItems is the number of items of every such source.
const connectorItems = 7

// lastLostPlan keeps a job below state.MaxReplans: its later plans outlive their holders.
const lastLostPlan = 8

// connector makes the latest node a connector, in one of three cases.
func (d *graphGenerator) connector() bool {
	n := &d.graph.Nodes[len(d.graph.Nodes)-1]
	if d.world.chance(1, 3) {
		// The limit grows with the world: thousands of tasks, two at a time, would take hours among thousands of idle workers.
		n.Connector = &plan.Connector{Name: "connector", Concurrency: d.world.rand.IntN(3) * d.world.scale.least / small.least}
	}
	return n.Connector != nil
}

// plan plans a source. The job's executor holds the plan.
func (j *assigned) plan(source int) []plan.Split {
	j.planned++
	if j.plans == nil {
		j.plans = map[int]int{}
	}
	j.plans[source] = j.planned
	splits := make([]plan.Split, 1+j.world.rand.IntN(5))
	for i := range splits {
		splits[i] = plan.Split{Opaque: []string{fmt.Sprint(j.planned, i, len(splits))}, Bytes: 1 << j.world.rand.IntN(24)}
	}
	return splits
}

// items returns the items of a connector's splits, and the number of their plan.
func (j *job) items(s *plan.Split) (items []int64, number int) {
	for _, text := range s.Opaque {
		var index, count uint64
		if _, err := fmt.Sscan(text, &number, &index, &count); err != nil {
			j.world.violated(noFault, "a split is %q: %v", text, err)
			return nil, 0
		}
		for item := range int64(connectorItems) {
			if mix(uint64(number)<<32^uint64(item))%count == index {
				items = append(items, item)
			}
		}
	}
	return items, number
}

// planLost reports whether an attempt finds the plan of its split lost. Some can still read one whose holder has ended, as a reader can that has
// imported a snapshot before.
func (t *attempt) planLost(task *plan.Task) bool {
	if task.Split == nil || len(task.Split.Opaque) == 0 {
		return false
	}
	w := t.agent.world
	_, number := t.job.items(task.Split)
	held := slices.ContainsFunc(w.workers, func(o *worker) bool {
		return o.agent != nil && o.agent.job(t.job.id) != nil && slices.Contains(slices.Collect(maps.Values(o.agent.job(t.job.id).plans)), number)
	})
	return !held && number <= lastLostPlan && w.chance(2, 3)
}

var errLocked = errors.New("the output is locked")

// locked reports whether a commit rolls back. Another session locks every second connector's output for a while, from the first try on.
// Half of these jobs are then cancelled.
func (j *job) locked(o *output) bool {
	w := j.world
	if o.connector && o.unlocked == 0 {
		if o.unlocked = w.now; w.chance(1, 2) {
			o.unlocked += w.between(time.Second, time.Minute)
			if c := newClient(w); w.chance(1, 2) {
				c.process.after(w.between(0, o.unlocked-w.now), func() { c.cancel(j) })
			}
		}
	}
	return o.published == nil && w.now < o.unlocked
}

// checkConcurrency checks that the attempts which one leader has ordered keep to the limits of connectors.
func (x *attemptChecker) checkConcurrency(latest *attempt) {
	w := x.world
	for node, n := range latest.job.graph.Nodes {
		if n.Connector == nil || n.Connector.Concurrency == 0 {
			continue
		}
		stages, running := stagesOf(w.raft.truth.Job(latest.id.Job), node), 0
		for _, o := range w.workers {
			if of, _ := w.raft.truth.Worker(o.id); o.agent != nil {
				for _, t := range o.agent.attempts {
					if t.id.Job == latest.id.Job && t.id.Term == latest.id.Term && t.epoch == of.Epoch && slices.Contains(stages, t.id.Stage) {
						running++
					}
				}
			}
		}
		if running > n.Connector.Concurrency {
			w.violated(concurrencyKept, "with %s, %d attempts use connector %d, whose limit is %d", latest.name, running, node, n.Connector.Concurrency)
		}
	}
}

// replacesSplits reports whether a command gives a connector's source a new plan.
func replacesSplits(command state.Command) bool {
	fail, _ := command.(state.Fail)
	return fail.Replan.Splits != nil
}

// sourceOf returns that source.
func sourceOf(command state.Command, j *state.Job) int {
	fail, _ := command.(state.Fail)
	return j.Stages[fail.Attempt.Stage].Root
}

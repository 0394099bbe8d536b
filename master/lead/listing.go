package lead

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// How long the temporary failures of a source or a sink are tried again. A wrong address looks temporary, so there is little patience with a
// connector that has never answered.
const (
	firstPatience = 3 * time.Second
	patience      = 2 * time.Minute
)

// dismiss ends a job on all workers. It has no attempts.
func (l *Coordinator) dismiss(j *job) {
	j.home = nil
	for _, id := range sorted(l.workers) {
		l.workers[id].endJob(j.state.ID)
	}
}

// list lists the sources of a job that was added without its splits.
func (l *Coordinator) list(now time.Time, j *job) {
	l.perform(now, &step{job: j, order: &api.Step{Kind: api.Step_LIST}, patience: firstPatience, idle: forever, then: l.listed(j)})
}

// listed begins the next action of an unlisted job, and returns the function that ends it.
func (l *Coordinator) listed(j *job) func(time.Time, stepEnd) {
	snapshot, propose := j.state, l.beginAction(j)
	return func(now time.Time, o stepEnd) {
		listing, err := listingOf(snapshot.Graph, o)
		if err != nil {
			propose(now, abort(now, snapshot, err))
			return
		}
		slots := l.plannedSlots()
		l.host.Plan(func(p *planlog.Planner, now time.Time) state.Command {
			return p.ForSlots(slots).Listed(snapshot, listing, now)
		}, propose)
	}
}

func abort(now time.Time, j *state.Job, err error) state.Abort {
	return state.Abort{Job: j.ID, Class: fault.ClassOf(err), Message: err.Error(), Ending: state.EndingOf(err), At: now}
}

// listingOf returns what a step has found. The job's own process has sent it, so it is checked like a submission.
func listingOf(g *plan.Graph, o stepEnd) (listing plan.Listing, err error) {
	if o.err != nil {
		return listing, o.err
	}
	if listing, err = o.result.PlanListing(); err != nil {
		return listing, fault.WithClass(fault.Permanent, err)
	}
	for _, node := range sorted(listing.Splits) {
		splits := listing.Splits[node]
		valid := node >= 0 && node < len(g.Nodes) && g.Nodes[node].Listed()
		if valid && g.Nodes[node].Connector != nil {
			valid = len(splits) > 0 && !slices.ContainsFunc(splits, func(s plan.Split) bool { return len(s.Files) > 0 })
		}
		if !valid {
			return listing, fault.WithClass(fault.Permanent, fmt.Errorf("worker %s has sent splits that don't fit operator %d", o.worker.id, node))
		}
	}
	return listing, nil
}

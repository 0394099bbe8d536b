package lead

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/control/planlog"
	"fletch/internal/plan"
	"fletch/master/state"
)

// How long the temporary failures of a source or a sink are tried again. A wrong address looks temporary, so there is little patience with a
// connector that has never answered.
const (
	firstPatience = 3 * time.Second
	patience      = 2 * time.Minute
)

// unlistedWait is how long a submission waits for a worker if the job can't be stored without its splits.
const unlistedWait = 30 * time.Second

// scaleUpWait takes its place for a run with a name or a position, which a scheduler may submit to a cluster that an autoscaler has emptied.
const scaleUpWait = 15 * time.Minute

var errSubmitted = fault.WithClass(fault.Permanent, errors.New("a job with this ID exists"))

// Submit has a worker list the sources of a job and check its outputs, and then adds the job with its splits and its plan. So a job that can't begin leaves
// nothing in the state. If c.Unlisted allows it, the job is added without splits when no worker is there, a store fails or a connector plans slowly, so
// that the user can see and cancel it. then gets warnings for people. Until the worker has answered, withdraw cancels the submission, and then
// is not called.
func (l *Coordinator) Submit(now time.Time, c state.Submit, then func(warnings []string, err error)) (withdraw func(now time.Time)) {
	draft, err := c.Draft()
	l.host.Read(func(s *state.Machine) {
		if s.Job(c.ID) != nil {
			err = errSubmitted
		} else if err == nil {
			err = cmp.Or(l.checkTurn(s, c), s.CheckDirectory(c.Graph), l.checkQuota(s, draft))
		}
	})
	if err = fault.WithClass(fault.Permanent, err); l.drafts[c.ID] != nil {
		err = &api.NotLeader{} // an earlier request is still under way, and the client asks again
	}
	if err != nil {
		then(nil, err)
		return func(time.Time) {}
	}
	j := newJob(draft)
	j.unstaged, l.drafts[c.ID] = true, j
	// The submitter may have to act on the listing. Other jobs with a record rarely need that, and fail then.
	resumes := c.Graph.TakesTurns() || c.Graph.KeepsRecord() && c.Graph.Run.Resume || c.Graph.Checkpoints != nil && c.Graph.Checkpoints.Resume
	listed := c.Graph.KeepsRecord() || c.Graph.Checkpoints != nil || slices.ContainsFunc(c.Graph.Nodes, func(n plan.Node) bool { return n.Listed() })
	c.Unlisted = c.Unlisted && !resumes
	s := &step{job: j, order: &api.Step{Kind: api.Step_LIST}, patience: firstPatience}
	if c.Graph.TakesTurns() {
		s.idle = scaleUpWait
	} else if listed && !c.Unlisted {
		s.idle = unlistedWait
	}
	withdrawable := true
	add := func(now time.Time, warnings []string, err error) {
		end := func(now time.Time, _ state.Outcome, err error) {
			if l.dropDraft(j, err == nil); err != nil {
				s.cancel(now)
			}
			then(warnings, err)
		}
		j.addUnlisted, s.slow = nil, nil
		if c.At, withdrawable = now, false; err != nil {
			end(now, state.Outcome{}, err)
			return
		}
		l.proposeSubmit(c, end)
	}
	if c.Unlisted {
		j.addUnlisted = func(now time.Time, warnings ...string) {
			add(now, warnings, nil)
			s.then, s.idle = l.listed(j), forever
		}
		if c.Graph.HasConnector(plan.Source) || c.Graph.HasTables() {
			s.slow = func(now time.Time) { j.addUnlisted(now) }
		}
	}
	s.then = func(now time.Time, o stepEnd) {
		listing, err := listingOf(c.Graph, o)
		switch {
		case err == nil:
			c.Graph, c.Splits, c.Unlisted = listing.Graph(c.Graph), listing.Splits, false
		case errors.Is(err, errNoWorker) && resumes:
			err = errors.New("no worker is there to look for the job's checkpoints or earlier runs: start one, and submit the job again")
		case errors.Is(err, errNoWorker) && listed && !c.Unlisted:
			err = errors.New("no worker is there to list the job's inputs, and the job can't wait for one until all masters run version 1.8")
		case errors.Is(err, errNoWorker):
			c.Unlisted, err = listed, nil
		}
		add(now, o.result.GetWarnings(), err)
	}
	l.perform(now, s)
	return func(now time.Time) {
		if withdrawable {
			s.cancel(now)
			l.dropDraft(j, false)
		}
	}
}

// proposeSubmit proposes a submission. Unless it is unlisted, it is planned first.
func (l *Coordinator) proposeSubmit(c state.Submit, then Then) {
	if c.Unlisted {
		l.host.Propose(c, then)
		return
	}
	slots := l.plannedSlots()
	l.host.Plan(func(p *planlog.Planner, _ time.Time) state.Command { return p.ForSlots(slots).Submit(c) }, func(now time.Time, planned state.Command) {
		if refusal, refused := planned.(state.Abort); refused {
			then(now, state.Outcome{}, fault.WithClass(refusal.Class, errors.New(refusal.Message)))
		} else {
			l.host.Propose(planned, then)
		}
	})
}

// dropDraft forgets a submission. If the job was added, it takes over what is known of it.
func (l *Coordinator) dropDraft(j *job, added bool) {
	delete(l.drafts, j.state.ID)
	switch id := j.state.ID; {
	case l.jobs[id] == j || !j.ended.IsZero():
	case added && l.jobs[id] == nil:
		l.jobs[id], l.excluded = j, nil
		// Tick may come before Advance, and the draft lacks the time from which the deadline counts.
		l.host.Read(func(s *state.Machine) { j.state = cmp.Or(s.Job(id), j.state) })
	case l.jobs[id] == nil:
		l.dismiss(j)
	}
}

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
		if listing.Progress == nil { // a job before version 1.9 has no other place for them
			for _, warning := range o.result.GetWarnings() {
				l.note(snapshot.ID, now, warning)
			}
		}
		slots := l.plannedSlots()
		l.host.Plan(func(p *planlog.Planner, now time.Time) state.Command {
			return p.ForSlots(slots).Listed(snapshot, listing, now)
		}, propose)
	}
}

func abort(now time.Time, j *state.Job, err error) state.Abort {
	return state.Abort{Job: j.ID, Class: fault.ClassOf(err), Message: err.Error(), At: now}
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

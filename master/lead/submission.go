package lead

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// unlistedWait is how long a submission waits for a worker if the submitter needs the listing.
const unlistedWait = 30 * time.Second

// scaleUpWait replaces it for a run with a name or a position, which a scheduler may submit to a cluster
// that an autoscaler has emptied.
const scaleUpWait = 15 * time.Minute

var errSubmitted = fault.WithClass(fault.Permanent, errors.New("a job with this ID exists"))

// submission is a job that is not yet in the log. It waits for a worker to list its sources.
type submission struct {
	lead    *Coordinator
	command state.Submit
	draft   *job
	listing *step
	reply   func(warnings []string, err error)
	decided bool // the job has been proposed or refused, so it can't be withdrawn
}

// Submit has a worker list the sources of a job and check its outputs, and then adds the job with its splits and its
// plan. So a job that can't begin leaves nothing in the state.
//
// Unless the submitter needs the listing, the job is added without splits when there is no worker, a store fails or a
// connector plans slowly, so that the user can see and cancel it.
//
// Submit calls reply once, unless withdraw is called before the worker has answered.
func (l *Coordinator) Submit(now time.Time, c state.Submit, reply func(warnings []string, err error)) (withdraw func(time.Time)) {
	draft, err := l.newDraft(c)
	if err != nil {
		reply(nil, err)
		return func(time.Time) {}
	}
	c.Unlisted = !submitterNeedsListing(c.Graph)
	s := &submission{lead: l, command: c, draft: draft, reply: reply}
	s.listing = &step{job: draft, order: &api.Step{Kind: api.Step_LIST}, patience: firstPatience, then: s.listed}
	switch {
	case c.Unlisted:
		draft.addUnlisted = s.addUnlisted
		if c.Graph.HasConnector(plan.Source) || c.Graph.HasTables() {
			s.listing.slow = func(now time.Time) { s.addUnlisted(now) }
		}
	case c.Graph.Exclusive():
		s.listing.idle = scaleUpWait
	default:
		s.listing.idle = unlistedWait
	}
	l.perform(now, s.listing)
	return s.withdraw
}

// newDraft checks that the cluster accepts a job, and reserves its ID.
func (l *Coordinator) newDraft(c state.Submit) (*job, error) {
	if l.drafts[c.ID] != nil {
		return nil, &api.NotLeader{} // an earlier request is still under way; this makes the client ask again
	}
	draft, err := c.Draft()
	l.host.Read(func(s *state.Machine) {
		if s.Job(c.ID) != nil {
			err = errSubmitted
		} else if err == nil {
			err = cmp.Or(l.checkExclusive(s, c), s.CheckDirectory(c.Graph), l.checkQuota(s, draft))
		}
	})
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	j := newJob(draft)
	j.unstaged = true
	l.drafts[c.ID] = j
	return j, nil
}

// needsListing reports whether a job can be planned only after a worker has looked at its storage. The listing
// also prepares the entries of its commits.
func needsListing(g *plan.Graph) bool {
	hasInputs := slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.Listed() })
	hasLedgers := slices.ContainsFunc(g.Sinks(), (*plan.Node).StoresState)
	return hasInputs || hasLedgers || g.KeepsRecord() || g.Checkpoints != nil
}

// submitterNeedsListing reports whether the submitter may have to act on the listing, for example to finish an earlier
// run. Other jobs with a record rarely need that, and fail if they do.
func submitterNeedsListing(g *plan.Graph) bool {
	resumesRun := g.KeepsRecord() && g.Run.Resume
	resumesCheckpoints := g.Checkpoints != nil && g.Checkpoints.Resume
	return g.Exclusive() || resumesRun || resumesCheckpoints
}

// listed handles the end of the list step.
func (s *submission) listed(now time.Time, end stepEnd) {
	c := &s.command
	listing, err := listingOf(c.Graph, end)
	noWorker := errors.Is(err, errNoWorker)
	switch {
	case err == nil:
		c.Graph, c.Splits, c.Unlisted = listing.Graph(c.Graph), listing.Splits, false
	case noWorker && submitterNeedsListing(c.Graph):
		err = errors.New("no worker is there to look for the job's checkpoints or earlier runs: " +
			"start one, and submit the job again")
	case noWorker:
		c.Unlisted, err = needsListing(c.Graph), nil
	}
	s.decide(now, end.result.GetWarnings(), err)
}

// addUnlisted adds the job without its splits. The list step continues as the job's first action.
func (s *submission) addUnlisted(now time.Time, warnings ...string) {
	s.decide(now, warnings, nil)
	s.listing.then, s.listing.idle = s.lead.listed(s.draft), forever
}

// decide proposes the job unless there is a refusal, and replies when the outcome is known.
func (s *submission) decide(now time.Time, warnings []string, refusal error) {
	s.decided = true
	s.draft.addUnlisted, s.listing.slow = nil, nil
	end := func(now time.Time, _ state.Outcome, err error) {
		s.lead.dropDraft(s.draft, err == nil)
		if err != nil {
			s.listing.cancel(now)
		}
		s.reply(warnings, err)
	}
	if refusal != nil {
		end(now, state.Outcome{}, refusal)
		return
	}
	s.command.At = now
	s.lead.proposeSubmit(s.command, end)
}

func (s *submission) withdraw(now time.Time) {
	if !s.decided {
		s.listing.cancel(now)
		s.lead.dropDraft(s.draft, false)
	}
}

// proposeSubmit proposes a submission. Unless it is unlisted, it is planned first.
func (l *Coordinator) proposeSubmit(c state.Submit, then Then) {
	if c.Unlisted {
		l.host.Propose(c, then)
		return
	}
	slots := l.plannedSlots()
	withPlan := func(p *planlog.Planner, _ time.Time) state.Command { return p.ForSlots(slots).Submit(c) }
	l.host.Plan(withPlan, func(now time.Time, planned state.Command) {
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

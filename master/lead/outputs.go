package lead

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// staging begins the outputs of a job. A worker that lacks their file system would stage them in its empty mount point, and the job's result
// would end up on its disk. So a worker with other mounts has to see the staging directories, if there is one.
//
// None of this is replicated. The job keeps the status Waiting, and has no tasks, until the begin step has succeeded. So a new leader that finds
// that status begins again.
type staging struct {
	*Coordinator
	job  *job
	then func(time.Time, error)

	doubted []string // the mounts of workers whose staging directories no other worker has seen
	cleared bool     // what an ended job had reserved was removed
}

// maxDoubted is after how many workers the search ends. If no two see the same, any worker's disk is as good as another's.
const maxDoubted = 2

func (g *staging) begin(now time.Time) {
	j := g.job
	j.unstaged, j.renewal.begun = false, true
	s := &step{job: j, order: &api.Step{Kind: api.Step_BEGIN}, patience: patience, idle: forever, then: g.begun}
	if j.state.Graph.HasConnector(plan.Sink) {
		s.patience = firstPatience
	}
	s.allows = func(w *worker) bool {
		return g.undoubted(w) || len(g.doubted) >= maxDoubted || !g.hasConnected(g.undoubted)
	}
	g.perform(now, s)
}

func (g *staging) undoubted(w *worker) bool { return !slices.Contains(g.doubted, w.mounts) }

func (g *staging) begun(now time.Time, o stepEnd) {
	if holder := g.endedHolder(o); holder != nil && !g.cleared {
		g.cleared = true
		g.perform(now, &step{job: holder, order: &api.Step{Kind: api.Step_CLEAN_UP}, then: func(now time.Time, _ stepEnd) {
			g.dismiss(holder)
			g.unlessEnded(now, g.begin)
		}})
		return
	}
	if errors.As(o.err, new(*plan.BusyError)) { // the listing is outdated, and the submitter may have left
		o.err = fmt.Errorf("%w: this job has written nothing: repeat the command", o.err)
	}
	if o.err != nil || !o.result.GetStaged() {
		g.then(now, o.err)
		return
	}
	first := o.worker
	witness := func(w *worker) bool { return w.mounts != first.mounts && g.undoubted(w) }
	if !g.hasConnected(witness) && len(g.doubted) == 0 {
		g.then(now, nil)
		return
	}
	verify := &step{job: g.job, order: &api.Step{Kind: api.Step_VERIFY}, allows: witness}
	verify.review = func(_ time.Time, o stepEnd) stepEnd { return stepEnd{result: &api.StepResult{}, err: o.err} } // one cycle is enough
	verify.then = func(now time.Time, o stepEnd) {
		switch {
		case !errors.Is(o.err, errUnseen):
			g.then(now, nil)
		case len(g.doubted) >= maxDoubted || len(verify.cycle.asked) < 2: // one worker against another one decides nothing
			g.note(g.job.state.ID, now, fmt.Sprintf("no other worker sees where %s stages the outputs: they may end up on a disk that only it has", first.id))
			g.then(now, nil)
		default:
			g.doubted = append(g.doubted, first.mounts)
			g.unstage(now, first)
		}
	}
	g.perform(now, verify)
}

// unstage removes the staging directories that a worker has made, and begins again.
func (g *staging) unstage(now time.Time, w *worker) {
	files := newJob(g.job.state)
	files.filesOnly = true
	g.perform(now, &step{
		job: files, order: &api.Step{Kind: api.Step_CLEAN_UP}, allows: func(other *worker) bool { return other == w },
		then: func(now time.Time, _ stepEnd) { g.unlessEnded(now, g.begin) },
	})
}

// unlessEnded continues after a step that the job's end does not cancel.
func (g *staging) unlessEnded(now time.Time, next func(time.Time)) {
	if g.jobs[g.job.state.ID] == g.job && !g.job.state.Status.Ended() {
		next(now)
	}
}

// endedHolder returns the job that has reserved an output, if it has ended. It waits for its clean-up, or a worker that was cut off has begun it late.
func (g *staging) endedHolder(o stepEnd) (holder *job) {
	output := o.result.GetHolder()
	g.host.Read(func(s *state.Machine) {
		if j := s.Job(output[:max(strings.LastIndexByte(output, '-'), 0)]); j != nil && j.Status.Ended() {
			holder = newJob(j)
			holder.filesOnly = true
		}
	})
	return holder
}

// hasConnected reports whether a connected worker matches.
func (l *Coordinator) hasConnected(matches func(*worker) bool) bool {
	for _, w := range l.workers {
		if w.connection != nil && matches(w) {
			return true
		}
	}
	return false
}

const (
	// commitPatience is long, because a job that has done all its work must not fail for a system that comes back.
	commitPatience = time.Hour
	// missingPatience applies if all workers are there and none finds the staged files: perhaps somebody has removed them. It also limits the
	// tries to remove them once all outputs are complete.
	missingPatience = 2 * time.Minute
)

// commit publishes the outputs of a job whose commit is decided. Invariants:
//
//  1. state.Publish is applied before the first try is ordered. From then on the winners can't change, so the tries of all leaders have the
//     same parts.
//  2. state.Published is proposed only after a try has reported that all outputs are complete. If the leader is lost before it is applied, the
//     next one orders the step again, which finds its work done.
//  3. A try without a result may have committed, and so may any try of an earlier leader. job.commits records both, so that a failure
//     does not claim that nothing is published.
//  4. What a try has found published stays published. So the job's error keeps that, even if later tries fail earlier.
func (l *Coordinator) commit(now time.Time, j *job, then func(time.Time, state.Command)) {
	snapshot := j.state
	if hasOtherProtocol(snapshot) && snapshot.Graph.HasConnector(plan.Sink) { // only its program can call the connector
		then(now, abort(now, snapshot, commitError(j, stepEnd{err: api.ErrOldProgram}, stepEnd{})))
		return
	}
	order := &api.Step{Kind: api.Step_COMMIT, Parts: api.PartsOf(snapshot.Parts()), Quarantine: api.PartsOf(snapshot.QuarantineParts())}
	if size := proto.Size(order); size > maxProducersBytes {
		then(now, abort(now, snapshot, fault.WithClass(fault.Permanent, fmt.Errorf("the list of the job's %d parts has %d bytes, and the limit is %d: "+
			"use fewer partitions, or smaller receipts", len(order.GetParts()), size, maxProducersBytes))))
		return
	}
	var known stepEnd  // the last one which says that outputs are published
	var gone time.Time // since when the staged files are missing, or only they are left; zero otherwise
	s := &step{job: j, order: order, patience: commitPatience, idle: forever}
	s.review = func(now time.Time, o stepEnd) stepEnd {
		if o.result.GetPublished() >= max(known.result.GetPublished(), api.StepResult_PARTLY) {
			known = o
		}
		complete := known.result.GetPublished() == api.StepResult_LEFTOVERS // complete outputs stay complete, whatever fails now
		if s.patience = commitPatience; !complete && (!o.result.GetMissing() || l.missesWorkers(now)) {
			gone = time.Time{}
			return o
		}
		if gone.IsZero() {
			gone = now
		}
		s.patience = gone.Sub(s.retry.Began) + missingPatience
		return o
	}
	s.then = func(now time.Time, o stepEnd) {
		j.untidy = s.ordered > 1 || j.commits.MayHaveCommitted
		switch {
		case o.err == nil:
		case known.result.GetPublished() == api.StepResult_LEFTOVERS:
			l.config.Log.Warn("could not remove all staged parts of an output", "job", snapshot.ID, "error", known.err)
			l.note(snapshot.ID, now, known.err.Error())
		case s.withdrawn(now):
			then(now, l.withdraw(now, j, commitError(j, o, known)))
			return
		default:
			then(now, abort(now, snapshot, commitError(j, o, known)))
			return
		}
		l.announce(now, j, j.outages.Succeed(now))
		then(now, state.Published{Job: snapshot.ID, At: now, Usage: j.usage.total})
	}
	l.perform(now, s)
}

// commitError says all that the tries of a commit have found out.
func commitError(j *job, last, known stepEnd) error {
	switch {
	case last.result.GetPublished() >= api.StepResult_PARTLY:
	case known.err != nil:
		return fmt.Errorf("later tries may have published more, but at least %w; the last try: %w", known.err, last.err)
	case last.result == nil && j.commits.MayHaveCommitted:
		return fmt.Errorf("the job's outputs may be published: %s: %w", j.state.Graph.CheckAdvice(j.state.ID), last.err)
	}
	return last.err
}

// missesWorkers reports whether a worker may be about to come back.
func (l *Coordinator) missesWorkers(now time.Time) bool {
	return l.Connected() < len(l.workers) || l.wasLostRecently(now, func(string) bool { return true })
}

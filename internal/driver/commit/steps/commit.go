package steps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// Each sink commits atomically, but a job's sinks do not commit together, and a commit is never undone. Invariants:
//
//  1. Every try commits the sinks in the same order, and passes a sink only when that is published. So after any crash,
//     the published sinks are a prefix of that order.
//  2. Committing a published sink again changes nothing. So a try always begins with the first sink. The record of the
//     run is for later jobs.
//  3. A sink is reported as unpublished only with proof, because the user will then write its records again: see
//     provesUnpublished.

// ErrLost is wrapped by the error of a job in one process that can't commit the files of an earlier try any more. The
// next try computes them again.
var ErrLost = fault.Permanentf("an earlier try can't be completed, because %w", publish.ErrNotStaged)

// Commit commits the sinks in order, up to the first one that can't be made visible. The maps have the winners' parts
// by sink. For the callers of local.Run, the outcome's Err wraps publish.ErrPublished or publish.ErrMaybePublished if
// any output is or may be published.
func (j *Job) Commit(ctx context.Context, parts, quarantine map[int][]plan.Part, earlier outcome.Tries) outcome.Commit {
	r, err := j.openWithFiles(ctx)
	if err != nil {
		return j.undecided(j.Graph.CommitOrder(), earlier, err)
	}
	all := r.commitOrder()
	decided, err := r.decide(ctx, parts, quarantine)
	if err != nil {
		return r.undecided(all, earlier, err)
	}
	u := unfinishedCommit{published: all, recorded: decided != nil}
	var leftovers error
	for i, n := range all {
		o, recorded := decided[n.ID]
		repeated := i < earlier.Reached(len(all)) || slices.Contains(r.InDoubt, o.ID)
		var got sinkOutcome
		if recorded {
			got = r.commitDecided(ctx, n, o, repeated)
		} else {
			err := r.sink(n).Commit(ctx, parts[n.ID], quarantine[n.ID])
			failpoint.Pass(failpoint.SinkCommitted)
			got = r.classify(n, named(n, err), repeated)
		}
		switch got.published {
		case outcome.Complete:
			leftovers = errors.Join(leftovers, got.err)
		case outcome.Partly:
			u.cause = errors.Join(u.cause, got.err)
		default:
			// Every process stops here. So the later outputs are unpublished if this one is, and else in doubt.
			u.published, u.rest = all[:i], all[i:]
			u.inDoubt, u.cause = got.published == outcome.Maybe, errors.Join(got.err, u.cause)
			if u.inDoubt && n.Connector != nil && !repeated { // no other process commits
				u.rest = u.rest[:1]
			}
			if !u.inDoubt && got.failure == rolledBack {
				u.uncommitted = len(u.rest)
			}
			return r.outcomeOf(u)
		}
	}
	if u.cause != nil {
		return r.outcomeOf(u)
	}
	return outcome.Commit{Published: outcome.Complete, Cause: leftovers, Err: leftovers}
}

// undecided returns the outcome of a try that has stopped before its first commit.
func (j *Job) undecided(all []*plan.Node, earlier outcome.Tries, cause error) outcome.Commit {
	if earlier.Reached(len(all)) == 0 {
		return outcome.Commit{Published: outcome.No, Uncommitted: len(all), Cause: cause, Err: cause}
	}
	return j.outcomeOf(unfinishedCommit{
		rest:        all,
		inDoubt:     true,
		recorded:    j.Graph.KeepsRecord(),
		uncommitted: earlier.Uncommitted,
		cause:       cause,
	})
}

// commitDecided commits an output of the record, and marks it before and after.
func (r *run) commitDecided(ctx context.Context, n *plan.Node, o runs.Output, repeated bool) sinkOutcome {
	if o.State == runs.Published {
		return sinkOutcome{published: outcome.Complete}
	}
	if err := r.record.Mark(ctx, o.ID, runs.Committing); err != nil {
		if repeated || errors.Is(err, runs.ErrNotHeld) {
			return r.classify(n, fmt.Errorf("%s %w: %w", n.Sink.Path, publish.ErrMaybePublished, err), repeated)
		}
		return r.classify(n, certain{err}, repeated)
	}
	to := *n.Sink
	to.Consumes, to.Update, to.Inputs = string(o.Consumes), o.Update, string(o.Inputs)
	to.Suffix = cmp.Or(o.Suffix, to.Suffix) // older records have none
	to.Dialect = o.Dialect
	switch {
	case o.Appends:
		to.Mode = plan.Append
	case o.Update != nil && o.Update.Repeats && to.Mode == plan.Create: // an ordinary job completes a redo
		to.Mode = plan.Replace
	}
	err := named(n, r.sinkAs(n, o.ID, to).Commit(ctx, o.Parts, o.Quarantine))
	if err == nil {
		failpoint.Pass(failpoint.SinkCommitted)
	} else if errors.Is(err, manifest.ErrDuplicate) {
		err = nil
	}
	got := r.classify(n, err, repeated)
	if errors.Is(err, publish.ErrNotStaged) && o.ID != r.outputID(n) && !r.mayBeOnCluster() {
		got.err = named(n, ErrLost)
	}
	if state := r.stateAfter(n, o, got); state != runs.Committing {
		r.record.Mark(ctx, o.ID, state) //nolint:errcheck // without it, the next try asks the sink again
	}
	return got
}

// stateAfter returns what the record says about an output after its commit.
func (r *run) stateAfter(n *plan.Node, o runs.Output, got sinkOutcome) runs.State {
	switch {
	case got.published == outcome.Complete:
		return runs.Published
	case got.published == outcome.Partly:
		return runs.Committing
	case got.published == outcome.Maybe && n.Connector != nil && n.Appends():
		return runs.Committing // its marker may be gone with the staged data
	case got.failure == lost:
		return runs.Lost
	case got.published == outcome.Maybe || got.failure != refused:
		return runs.Committing
	case o.Code != r.Graph.Run.Code && r.Run.Args == r.Graph.Args:
		return runs.Lost // the new code may compute records that the sink accepts
	}
	return runs.Refused
}

// commitOrder returns the sinks that the job commits, with those that an earlier try has staged.
func (r *run) commitOrder() []*plan.Node {
	return slices.DeleteFunc(r.Graph.CommitOrder(), func(n *plan.Node) bool {
		return !r.Graph.Commits(n.ID) && !slices.Contains(r.Inherited, n.ID)
	})
}

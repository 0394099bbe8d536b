package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/checkpoint"
	"fletch/internal/commit/runs"
	"fletch/internal/failpoint"
	"fletch/internal/plan"
	"fletch/storage"
)

// Each sink commits atomically, but a job's sinks do not commit together, and a commit is never undone. Invariants:
//
//  1. Every try commits the sinks in the same order, and passes a sink only when that is published. So after any crash, the published sinks
//     are a prefix of that order.
//  2. Committing a published sink again changes nothing. So a try always begins with the first sink. The record of the run is for later jobs.
//  3. A sink is reported as unpublished only with proof, because the user will then write its records again. For files, the manifest is the
//     proof. A connector can only vouch for one call, so its refusal counts only if no earlier try may have committed: see Tries.

// Tries is what is known about the earlier tries of a commit.
type Tries struct {
	// Repeated says that one of them may have committed something. Then no error of a connector proves that its sink is not committed.
	Repeated bool
	// Uncommitted is the number of sinks, from the last one back, to which that does not apply, because all tries have stopped before them
	// or have rolled back.
	Uncommitted int
}

// TriesAfter returns what is known once Commit has returned an error.
func TriesAfter(err error) Tries {
	v, _ := errors.AsType[verdict](err)
	return Tries{Repeated: true, Uncommitted: v.uncommitted}
}

// Commit commits the sinks in order, up to the first one that can't be made visible. The maps have the winners' parts by sink. If any output is
// or may be published, the error begins with the state of each, and wraps storage.ErrPublished or storage.ErrMaybePublished. It wraps
// storage.ErrLeftovers only if all outputs are complete.
func (j *Job) Commit(ctx context.Context, parts, quarantine map[int][]plan.Part, earlier Tries) error {
	r, err := j.open(ctx)
	if err != nil {
		return err
	}
	if err := r.checkListed(); err != nil {
		return err
	}
	all := r.commitOrder()
	var decided map[int]runs.Output
	if r.record != nil {
		if decided, err = r.decide(ctx, parts, quarantine); err != nil {
			return r.undecided(all, earlier, err)
		}
	}
	var failures, leftovers []error
	for i, n := range all {
		o, recorded := decided[n.ID]
		repeated := earlier.Repeated && i < len(all)-earlier.Uncommitted || slices.Contains(r.InDoubt, o.ID)
		if recorded {
			err = r.commitDecided(ctx, n, o, repeated)
		} else {
			err = r.commit(ctx, n, parts[n.ID], quarantine[n.ID], repeated)
		}
		switch {
		case err == nil:
		case errors.Is(err, storage.ErrLeftovers):
			leftovers = append(leftovers, err)
		case errors.Is(err, storage.ErrPublished):
			failures = append(failures, err)
		default:
			// Every process stops here. So the other outputs are unpublished if this one is, and in doubt if this one is.
			doubt := inDoubt(n, err, repeated)
			rest, cause := all[i:], errors.Join(append([]error{err}, failures...)...)
			if doubt && n.Connector != nil && !repeated { // no other process commits
				rest = rest[:1]
			}
			v := verdict{error: r.commitError(all[:i], rest, doubt, decided != nil, cause), cause: cause}
			if !doubt && exec.IsRolledBack(err) {
				v.uncommitted = len(rest)
			}
			return v
		}
	}
	if len(failures) > 0 {
		return r.commitError(all, nil, false, decided != nil, errors.Join(failures...))
	}
	return errors.Join(leftovers...)
}

// checkListed returns an error if a master has dropped what the commit has to record.
func (r *run) checkListed() error {
	for i := range r.Graph.Nodes {
		n := &r.Graph.Nodes[i]
		if in := n.Source; in != nil && in.OnlyNew && !n.HasPosition() && len(r.sinks()) > 0 && (in.Found == nil || in.Found.Files > 0 && r.Graph.Consumes() == "") {
			return permanentf("the commit lacks the list of the files that the job has read")
		}
	}
	return nil
}

// undecided returns the error of a try that has stopped before its first commit.
func (r *run) undecided(all []*plan.Node, earlier Tries, cause error) error {
	if earlier.Repeated && earlier.Uncommitted < len(all) {
		return verdict{r.commitError(nil, all, true, true, cause), cause, earlier.Uncommitted}
	}
	return verdict{cause, cause, len(all)}
}

// inDoubt reports whether a sink may be committed although its commit has returned an error.
func inDoubt(n *plan.Node, err error, repeated bool) bool {
	refused := fault.ClassOf(err) == fault.Permanent || exec.IsRolledBack(err)
	return errors.Is(err, storage.ErrMaybePublished) || n.Connector != nil && (repeated || !refused) && !errors.As(err, new(certain))
}

// commitDecided commits an output of the record, and marks it before and after.
func (r *run) commitDecided(ctx context.Context, n *plan.Node, o runs.Output, repeated bool) error {
	if o.State == runs.Published {
		return nil
	}
	if err := r.record.Mark(ctx, o.ID, runs.Committing); err != nil && (repeated || errors.Is(err, runs.ErrNotHeld)) {
		return fmt.Errorf("%s %w: %w", n.Sink.Path, storage.ErrMaybePublished, err)
	} else if err != nil {
		return certain{err}
	}
	to := *n.Sink
	to.Consumes, to.Update = string(o.Consumes), o.Update
	err := named(n, r.sinkAs(n, o.ID, to).Commit(ctx, o.Parts, o.Quarantine))
	if err == nil {
		failpoint.Pass(failpoint.SinkCommitted)
	}
	state := runs.Committing
	switch {
	case errors.Is(err, storage.ErrDuplicate):
		state, err = runs.Published, nil
	case err == nil || errors.Is(err, storage.ErrLeftovers):
		state = runs.Published
	case errors.Is(err, storage.ErrPublished) || fault.IsOfMachine(err) && r.Process == "": // another worker may see more
	case n.Connector != nil && n.Appends() && inDoubt(n, err, repeated): // its marker may be gone with the staged data
	case isLost(err):
		state = runs.Lost
	case fault.ClassOf(err) == fault.Permanent && !inDoubt(n, err, repeated):
		if state = runs.Refused; o.Code != r.Graph.Run.Code && r.Run.Args == r.Graph.Args { // the new code may compute records that it accepts
			state = runs.Lost
		}
	}
	if state != runs.Committing {
		r.record.Mark(ctx, o.ID, state) //nolint:errcheck // without it, the next try asks the sink again
	}
	return err
}

// isLost reports whether the error of a commit says that what was staged can never be committed.
func isLost(err error) bool {
	return errors.Is(err, storage.ErrNotStaged) || errors.Is(err, exec.ErrNotStaged) || errors.Is(err, storage.ErrConflict)
}

// commitOrder returns the sinks that the job commits, with those that an earlier try has staged.
func (r *run) commitOrder() []*plan.Node {
	return slices.DeleteFunc(r.Graph.CommitOrder(), func(n *plan.Node) bool { return !r.Graph.Commits(n.ID) && !slices.Contains(r.Inherited, n.ID) })
}

// commit commits a sink that is not in a record of runs. A job whose submitter or masters are older than 1.9 has marks among its checkpoints instead.
func (r *run) commit(ctx context.Context, n *plan.Node, parts, quarantine []plan.Part, repeated bool) error {
	commit := func() error { return named(n, r.sink(n).Commit(ctx, parts, quarantine)) }
	if n.Connector == nil || !r.usesCheckpoints() || r.record != nil {
		defer failpoint.Pass(failpoint.SinkCommitted)
		return commit()
	}
	refused := func(err error) bool { return !repeated && fault.ClassOf(err) == fault.Permanent }
	return checkpoint.Commit(ctx, r.Graph, r.ID, n.ID, commit, refused)
}

// unmark tells a resumed job that the commit of some sinks, from the last one back, has not happened. A try that has rolled back can't do
// that itself: it may have waited for another try, which commits.
func (r *run) unmark(ctx context.Context, uncommitted int) (err error) {
	all := r.commitOrder()
	for i, n := range all {
		if n.Connector != nil && i >= len(all)-uncommitted {
			err = errors.Join(err, checkpoint.Unmark(ctx, r.Graph, r.ID, n.ID))
		}
	}
	return err
}

// verdict is an error that says what is published, and what to do about it.
type verdict struct {
	error
	cause       error
	uncommitted int // see Tries
}

func (v verdict) Unwrap() error { return v.error }

// Cause returns a step's error without its verdict, which does not hold while the step is tried again.
func Cause(err error) error {
	if v, ok := errors.AsType[verdict](err); ok {
		return v.cause
	}
	return err
}

// commitError puts the states before the cause, because the end of a long message is cut off.
func (r *run) commitError(published, rest []*plan.Node, inDoubt, recorded bool, cause error) error {
	rerunAdvice, checkAdvice := "running the job again would write the published records a second time", r.Graph.CheckAdvice(r.ID)
	switch {
	case r.Graph.TakesTurns():
		rerunAdvice, checkAdvice = "repeat the command to complete the commit", "repeat the command to find out, and to complete the commit"
	case recorded:
		rerunAdvice, checkAdvice = "repeat the command with --resume to complete the commit", "repeat the command with --resume to find out, and to complete the commit"
	case r.Graph.Resumable():
		rerunAdvice += ", unless it is resumed"
	}
	refused := recorded && fault.ClassOf(cause) == fault.Permanent
	switch {
	case recorded && r.Process == "" && errors.Is(cause, storage.ErrNotVisible):
		checkAdvice += " (if the staged files were removed, add --recompute)"
	case refused && isLost(cause):
		rerunAdvice += " (it computes the lost records again)"
	case refused:
		rerunAdvice += " (if the records are wrong, first fix the code, or fix the input and add --recompute)"
	}
	switch {
	case len(published) == 0 && !inDoubt && refused && len(rest) < len(r.Graph.Sinks()):
		return fmt.Errorf("an earlier try has published the other outputs, but not %s: %s: %w", pathsOf(rest), rerunAdvice, cause)
	case len(published) == 0 && !inDoubt:
		return cause
	case len(published) == 0:
		return fmt.Errorf("%s %w: %s: %w", pathsOf(rest), storage.ErrMaybePublished, checkAdvice, cause)
	case len(rest) == 0:
		return fmt.Errorf("the job's result %w in %s: %s: %w", storage.ErrPublished, pathsOf(published), rerunAdvice, cause)
	case inDoubt:
		return fmt.Errorf("the job's result %w in %s, and %w in %s: %s: %w", storage.ErrPublished, pathsOf(published), storage.ErrMaybePublished, pathsOf(rest), checkAdvice, cause)
	}
	return fmt.Errorf("the job's result %w in %s, but not in %s: %s: %w", storage.ErrPublished, pathsOf(published), pathsOf(rest), rerunAdvice, cause)
}

func pathsOf(sinks []*plan.Node) string {
	paths := make([]string, len(sinks))
	for i, n := range sinks {
		paths[i] = n.Sink.Path
	}
	return strings.Join(paths, ", ")
}

package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
	"fletch/worker/internal/checkpoint"
)

// Each sink commits atomically, but a job's sinks do not commit together, and a commit is never undone. Invariants:
//
//  1. Every try commits the sinks in the same order, and passes a sink only when that is published. So after any crash, the published sinks
//     are a prefix of that order.
//  2. Committing a published sink again changes nothing. So a try always begins with the first sink, and needs no record of earlier progress.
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
	if j.Graph.OnlyNew() && !j.Graph.NothingNew() && j.Graph.Consumes() == "" {
		return fault.WithClass(fault.Permanent, errors.New("the commit lacks the list of the files that the job has read"))
	}
	all := j.commitOrder()
	var failures, leftovers []error
	for i, n := range all {
		repeated := earlier.Repeated && i < len(all)-earlier.Uncommitted
		err := j.commit(ctx, n, parts[n.ID], quarantine[n.ID], repeated)
		switch {
		case err == nil:
		case errors.Is(err, storage.ErrLeftovers):
			leftovers = append(leftovers, err)
		case errors.Is(err, storage.ErrPublished):
			failures = append(failures, err)
		default:
			// Every process stops here. So the other outputs are unpublished if this one is, and in doubt if this one is.
			refused := fault.ClassOf(err) == fault.Permanent || exec.IsRolledBack(err)
			inDoubt := errors.Is(err, storage.ErrMaybePublished) || n.Connector != nil && (repeated || !refused)
			rest, cause := all[i:], errors.Join(append([]error{err}, failures...)...)
			if inDoubt && n.Connector != nil && !repeated { // no other process commits
				rest = rest[:1]
			}
			v := verdict{error: j.commitError(all[:i], rest, inDoubt, cause), cause: cause}
			if !inDoubt && exec.IsRolledBack(err) {
				v.uncommitted = len(rest)
			}
			return v
		}
	}
	if len(failures) > 0 {
		return j.commitError(all, nil, false, errors.Join(failures...))
	}
	return errors.Join(leftovers...)
}

// commitOrder returns the sinks in the order of their commits. Standard output is last, so that nothing is printed if another output fails,
// and a closed pipe does not affect the others.
func (j *Job) commitOrder() []*plan.Node {
	all := j.sinks()
	if i := slices.IndexFunc(all, (*plan.Node).WritesStdout); i >= 0 {
		return slices.Concat(all[:i], all[i+1:], all[i:i+1])
	}
	return all
}

// commit commits one sink.
func (j *Job) commit(ctx context.Context, n *plan.Node, parts, quarantine []plan.Part, repeated bool) error {
	commit := func() error { return named(n, j.sink(n).Commit(ctx, parts, quarantine)) }
	if n.Connector == nil || j.Graph.Earlier == nil {
		return commit()
	}
	refused := func(err error) bool { return !repeated && fault.ClassOf(err) == fault.Permanent }
	return checkpoint.Commit(ctx, j.Graph, j.ID, n.ID, commit, refused)
}

// unmark tells a resumed job that the commit of some sinks, from the last one back, has not happened. A try that has rolled back can't do
// that itself: it may have waited for another try, which commits.
func (j *Job) unmark(ctx context.Context, uncommitted int) (err error) {
	all := j.commitOrder()
	for i, n := range all {
		if n.Connector != nil && i >= len(all)-uncommitted {
			err = errors.Join(err, checkpoint.Unmark(ctx, j.Graph, j.ID, n.ID))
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
func (j *Job) commitError(published, rest []*plan.Node, inDoubt bool, cause error) error {
	rerunAdvice := "running the job again would write the published records a second time"
	if j.Graph.Resumable() {
		rerunAdvice += ", unless it is resumed"
	}
	checkAdvice := j.Graph.CheckAdvice(j.ID)
	switch {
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

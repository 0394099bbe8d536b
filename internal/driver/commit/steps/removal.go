package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/repair"
)

// Only an output can say whether it still has a run's rows as they were written. A repair asks each one three times: in
// the list step, so that no work is wasted; before its decision, so that no output changes unless all can; and in the
// commit itself.

var errNoRemoval = fault.Permanentf("its connector can't remove the records of a run, because it has no function CheckRedo")

// stepsFor returns the functions with which a connector commits for a run.
func stepsFor(op *exec.Operator, run plan.RunCommit) *exec.Connector {
	if op.Steps.For == nil || run.Job == "" {
		return op.Steps
	}
	return op.Steps.For(run)
}

// needsNoRemoval reports whether a sink's ordinary commit has the effect of a removal, which may be nil.
func needsNoRemoval(n *plan.Node, r *plan.Removal) bool {
	return r == nil || n.Replaces() || !r.All && r.Rows == 0 && (n.Appends() || len(r.Later) == 0)
}

// checkRemoval returns an error unless a sink can make a removal exactly.
func (j *Job) checkRemoval(ctx context.Context, n *plan.Node, r *plan.Removal) error {
	if n.WritesFiles() {
		return j.refusal(n, jobinput.CheckRemoval(ctx, *n.Sink, *r))
	}
	s := connectorSink{op: j.operator(n)}
	steps := stepsFor(s.op, plan.RunCommit{Job: j.Graph.Job, Run: j.Graph.Run.ID, Removal: r})
	return j.refusal(n, s.checkRemoval(ctx, steps, r, nil))
}

func (s connectorSink) checkRemoval(ctx context.Context, steps *exec.Connector, r *plan.Removal, receipts []string) error {
	if steps.CheckRemoval != nil {
		return call(ctx, s.op, func() error { return steps.CheckRemoval(ctx, s.id, receipts) })
	}
	if !needsNoRemoval(&s.op.Node, r) {
		return errNoRemoval
	}
	return nil
}

func (j *Job) refusal(n *plan.Node, err error) error {
	isFinal := err != nil && fault.ClassOf(err) == fault.Permanent && !fault.IsOfMachine(err)
	if !isFinal || errors.Is(err, exec.ErrNotStaged) {
		return named(n, err)
	}
	return repair.Refusal(j.Graph, fmt.Errorf("%s: %w", n.Sink.Path, err))
}

// checkStaged returns an error if a sink would refuse the commit of a repair.
func (r *run) checkStaged(ctx context.Context, n *plan.Node, parts []plan.Part) error {
	if r.Graph.Repair() == "" {
		return nil
	}
	return r.withLedger(ctx, n, func(l *ledger.Ledger) error {
		seen := l.Manifest.Commits
		if n.WritesFiles() {
			commit, err := l.Begin(ctx, r.location(n), nil)
			if err != nil {
				return named(n, err)
			}
			err = r.checkRemoval(ctx, n, commit.Run.Removal)
			if err == nil && n.ReplacesPartitions() {
				err = r.refusal(n, publish.CheckPartitions(ctx, commit, r.outputID(n), *n.Sink, parts))
			}
			return r.unlessOutdated(ctx, n, seen, err)
		}
		s := connectorSink{id: r.outputID(n), op: r.operator(n), to: r.location(n)}
		receipts, _ := receiptsOf(parts)
		commit, steps, files, err := s.beginCommit(ctx, l, receipts)
		if err != nil {
			return named(n, err)
		}
		if n.ReplacesPartitions() {
			err = commit.CheckPartitions(ctx, files)
		}
		if err == nil {
			err = s.checkRemoval(ctx, steps, commit.Run.Removal, receipts)
		}
		return r.unlessOutdated(ctx, n, seen, r.refusal(n, err))
	})
}

// unlessOutdated returns a refusal, which may be nil, or ledger.ErrOutdated if the output has other commits by now.
func (j *Job) unlessOutdated(ctx context.Context, n *plan.Node, commits []string, refusal error) error {
	if refusal == nil {
		return nil
	}
	return j.withLedger(ctx, n, func(l *ledger.Ledger) error {
		if !slices.Equal(l.Manifest.Commits, commits) {
			return fmt.Errorf("%s: %w", n.Sink.Path, ledger.ErrOutdated)
		}
		return refusal
	})
}

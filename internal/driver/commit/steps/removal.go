package steps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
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

// stagedRows are what a repair has staged for a sink. They are zero at the listing.
type stagedRows struct {
	id       string
	receipts []string
	spared   []string // the partitions of a table that later runs have replaced
}

// checkRemoval returns an error unless a sink can make a removal exactly.
func (j *Job) checkRemoval(ctx context.Context, n *plan.Node, r *plan.Removal, staged stagedRows) error {
	if n.WritesFiles() {
		return j.refusal(n, jobinput.CheckRemoval(ctx, *n.Sink, *r))
	}
	op := j.Program[n.ID].In(j.Graph)
	steps := stepsFor(op, plan.RunCommit{Job: j.Graph.Job, Run: j.Graph.Run.ID, Removal: r})
	if len(staged.spared) > 0 {
		steps = steps.Sparing(staged.spared)
	}
	var err error
	if steps.CheckRemoval != nil {
		err = call(ctx, op, func() error { return steps.CheckRemoval(ctx, staged.id, staged.receipts) })
	} else if !needsNoRemoval(n, r) {
		err = errNoRemoval
	}
	return j.refusal(n, err)
}

func (j *Job) refusal(n *plan.Node, err error) error {
	isFinal := err != nil && fault.ClassOf(err) == fault.Permanent && !fault.IsOfMachine(err)
	if !isFinal || errors.Is(err, exec.ErrNotStaged) {
		return named(n, err)
	}
	return repair.Refusal(j.Graph, fmt.Errorf("%s: %w", n.Sink.Path, err))
}

// checkStaged returns an error if a sink would refuse the commit of a repair.
func (r *run) checkStaged(ctx context.Context, n *plan.Node, parts []plan.Part) (err error) {
	if r.Graph.Repair() == "" {
		return nil
	}
	l, err := r.openLedger(ctx, n)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	to, seen := r.location(n), l.Manifest.Commits
	if n.Connector != nil {
		to.Mode = plan.Append
	}
	commit, err := l.Begin(ctx, to, nil)
	if err != nil {
		return named(n, err)
	}
	receipts, _ := receiptsOf(parts)
	staged := stagedRows{id: r.outputID(n), receipts: receipts}
	if n.WritesTable() && n.Connector.Effect == plan.Upserts {
		table := connectorSink{id: r.outputID(n), op: r.Program[n.ID].In(r.Graph)}
		_, files, err := table.spareOvertaken(ctx, commit, receipts)
		if err != nil {
			return named(n, err)
		}
		if err := commit.CheckPartitions(ctx, files); err != nil {
			return r.refusal(n, err)
		}
		spared, err := commit.Overtaken(ctx)
		if err != nil {
			return named(n, err)
		}
		staged.spared = slices.Sorted(maps.Keys(spared))
	}
	if err := r.checkRemoval(ctx, n, commit.Run.Removal, staged); err != nil {
		return cmp.Or(r.checkCurrent(ctx, n, seen), err)
	}
	return nil
}

// checkCurrent returns ledger.ErrOutdated if an output has other commits than a refusal has assumed.
func (j *Job) checkCurrent(ctx context.Context, n *plan.Node, commits []string) error {
	l, err := j.openLedger(ctx, n)
	if err != nil {
		return err
	}
	if !slices.Equal(l.Manifest.Commits, commits) {
		err = fmt.Errorf("%s: %w", n.Sink.Path, ledger.ErrOutdated)
	}
	return errors.Join(err, l.Close())
}

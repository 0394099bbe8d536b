package steps

import (
	"context"
	"errors"
	"maps"
	"slices"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// maxConflicts is how often a commit is repeated at once because other jobs have changed the ledger meanwhile.
const maxConflicts = 100

// certain marks the error of a commit after which the ledger shows that it has not happened, whatever earlier tries
// have done.
type certain struct{ error }

func (e certain) Unwrap() error { return e.error }

// commitWith commits receipts together with the next ledger, unless that already has the commit.
func (s connectorSink) commitWith(ctx context.Context, receipts []string, rows int64) error {
	var refused error
	for range maxConflicts {
		old, l, err := connectorStore{s.op}.openLedger(ctx)
		switch {
		case err != nil || l.Manifest.Has(s.to.Update):
			return err
		case refused != nil:
			return certain{refused}
		}
		switch err := s.swapLedger(ctx, l, old, receipts, rows); {
		case errors.Is(err, exec.ErrConflict), errors.Is(err, ledger.ErrOutdated):
		case err != nil && fault.ClassOf(err) == fault.Permanent: // perhaps because an overlapping try was faster
			refused = err
		default:
			return err
		}
	}
	return exec.RolledBack(errors.New("other jobs commit there all the time"))
}

// swapLedger tries the commit once. old is the value that has the ledger.
func (s connectorSink) swapLedger(ctx context.Context, l *ledger.Ledger, old []byte, receipts []string, rows int64) error {
	store, before := connectorStore{s.op}, l.Manifest.PageIDs()
	commit, steps, files, err := s.beginCommit(ctx, l, receipts)
	if err != nil {
		return err
	}
	if steps.CheckRemoval == nil && !needsNoRemoval(&s.op.Node, commit.Run.Removal) { // other code has staged it
		return errNoRemoval
	}
	pages, err := commit.Finish(ctx, files, rows)
	if err != nil {
		return err
	}
	next, err := commit.Value(s.id)
	if err != nil {
		return err
	}
	for _, p := range pages { // one that exists has this content
		if err := store.Swap(ctx, pagePrefix+p.ID, nil, p.Content); err != nil && !errors.Is(err, exec.ErrConflict) {
			return err
		}
	}
	if err := call(ctx, s.op, func() error { return steps.Swap(ctx, s.id, receipts, stateKey, old, next) }); err != nil {
		return err
	}
	kept := commit.Manifest.PageIDs()
	for _, id := range slices.DeleteFunc(before, func(id string) bool { return slices.Contains(kept, id) }) {
		if content, err := store.Page(ctx, id); err == nil && len(content) > 0 {
			store.Swap(ctx, pagePrefix+id, content, nil) //nolint:errcheck // the rows are committed, and nothing names the page
		}
	}
	return nil
}

// beginCommit also returns the functions that commit a table without the partitions that later runs have replaced, and
// the files that they add.
func (s connectorSink) beginCommit(
	ctx context.Context, l *ledger.Ledger, receipts []string,
) (commit *ledger.Commit, steps *exec.Connector, files []plan.Written, err error) {
	to := s.to
	to.Mode = plan.Append // a table keeps its positions when it is replaced
	if commit, err = l.Begin(ctx, to, nil); err != nil {
		return nil, nil, nil, err
	}
	steps = stepsFor(s.op, commit.Run)
	if steps.Written != nil && len(receipts) > 0 {
		files, err = result(ctx, s.op, func() ([]plan.Written, error) { return steps.Written(ctx, s.id, receipts) })
	}
	if err != nil || !s.op.ReplacesPartitions() {
		return commit, steps, files, err
	}
	spared, err := commit.Overtaken(ctx)
	if err != nil || len(spared) == 0 {
		return commit, steps, files, err
	}
	isSpared := func(f plan.Written) bool { return spared[f.Replaces] }
	return commit, steps.Sparing(slices.Sorted(maps.Keys(spared))), slices.DeleteFunc(files, isSpared), nil
}

package steps

import (
	"context"
	"errors"
	"fmt"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/commit/runs"
	"fletch/storage"
)

// stateKey is the key under which a connector stores the history of its destination.
const stateKey = "state"

// histories has what outputs store of earlier runs, by sink.
type histories map[int]*storage.History

// openHistories reads the histories that a job needs. The caller closes them, even after an error.
func (j *Job) openHistories(ctx context.Context) (all histories, err error) {
	all = histories{}
	for _, n := range j.Graph.Sinks() {
		var h *storage.History
		switch {
		case !j.Graph.OnlyNew() && !j.Graph.TakesTurns() || !n.StoresState():
			continue
		case n.WritesFiles():
			h, err = storage.OpenHistory(ctx, *n.Sink)
		default:
			_, h, err = connectorStore{j.Program[n.ID].In(j.Graph)}.history(ctx)
		}
		if err != nil {
			return all, named(n, err)
		}
		all[n.ID] = h
	}
	return all, nil
}

func (all histories) close() (err error) {
	for _, h := range all {
		err = errors.Join(err, h.Close())
	}
	return err
}

// connectorStore holds values in the destination of a connector. It implements runs.Store.
type connectorStore struct{ op *exec.Operator }

// connectorStores returns those of the sinks that the job commits.
func (j *Job) connectorStores() (stores []runs.Store) {
	for _, n := range j.sinks() {
		if n.Connector != nil && n.StoresState() {
			stores = append(stores, connectorStore{j.Program[n.ID].In(j.Graph)})
		}
	}
	return stores
}

func (s connectorStore) String() string { return s.op.Connector.Name }

func (s connectorStore) Load(ctx context.Context, key string) ([]byte, error) {
	value, err := result(ctx, s.op, func() ([]byte, error) { return s.op.Steps.Load(ctx, key) })
	return value, named(&s.op.Node, err)
}

func (s connectorStore) Swap(ctx context.Context, key string, old, next []byte) error {
	return named(&s.op.Node, call(ctx, s.op, func() error { return s.op.Steps.Swap(ctx, "", nil, key, old, next) }))
}

func (s connectorStore) history(ctx context.Context) (value []byte, h *storage.History, err error) {
	if value, err = s.Load(ctx, stateKey); err == nil {
		h, err = storage.ParseHistory(s.String(), value)
	}
	return value, h, err
}

// maxConflicts is how often a commit is repeated at once because other jobs have changed the history meanwhile.
const maxConflicts = 100

// certain marks the error of a commit after which the history shows that it has not happened, whatever earlier tries have done.
type certain struct{ error }

func (e certain) Unwrap() error { return e.error }

// commitWith commits receipts together with the next history, unless that already has the commit.
func (s connectorSink) commitWith(ctx context.Context, receipts []string) error {
	var refused error
	for range maxConflicts {
		old, h, err := connectorStore{s.op}.history(ctx)
		switch {
		case err != nil || h.Has(s.to.Update):
			return err
		case refused != nil:
			return certain{refused}
		}
		next, err := h.Next(s.id, s.to)
		if err != nil {
			return certain{err}
		}
		switch err := call(ctx, s.op, func() error { return s.op.Steps.Swap(ctx, s.id, receipts, stateKey, old, next) }); {
		case errors.Is(err, exec.ErrConflict):
		case err != nil && fault.ClassOf(err) == fault.Permanent: // perhaps because an overlapping try was faster
			refused = err
		default:
			return err
		}
	}
	return exec.RolledBack(errors.New("other jobs commit there all the time"))
}

func permanentf(format string, args ...any) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf(format, args...))
}

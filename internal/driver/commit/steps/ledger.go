package steps

import (
	"context"
	"errors"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// The keys under which a connector stores the ledger of its destination.
const (
	stateKey   = "state"
	pagePrefix = "ledger."
)

// ledgers has the ledgers of a job's outputs, by sink.
type ledgers map[int]*ledger.Ledger

// openLedgers reads the ledgers that a job needs. The caller closes them, even after an error.
func (j *Job) openLedgers(ctx context.Context) (all ledgers, err error) {
	all = ledgers{}
	for _, n := range j.Graph.Sinks() {
		if !j.Graph.OnlyNew() && !j.Graph.Exclusive() || !n.StoresState() {
			continue
		}
		l, err := j.openLedger(ctx, n)
		if err != nil {
			return all, err
		}
		all[n.ID] = l
	}
	return all, nil
}

// keepsState reports whether a commit to a sink gets an entry. A job without a name or a position gives a database no
// state, and need not be allowed to read it.
func (j *Job) keepsState(ctx context.Context, n *plan.Node) (bool, error) {
	isPlain := !j.Graph.OnlyNew() && !j.Graph.Exclusive()
	if !isPlain || !n.StoresState() || n.WritesFiles() || n.WritesTable() {
		return n.StoresState(), nil
	}
	if j.Program == nil {
		return false, named(n, fault.Permanentf("only the job's own program can read the state of its output"))
	}
	value, err := connectorStore{j.Program[n.ID].In(j.Graph)}.Load(ctx, stateKey)
	if err != nil && fault.ClassOf(err) == fault.Permanent {
		return false, nil
	}
	return len(value) > 0, err
}

// openLedger reads the ledger of a sink that stores state.
func (j *Job) openLedger(ctx context.Context, n *plan.Node) (l *ledger.Ledger, err error) {
	if n.WritesFiles() {
		l, err = publish.OpenLedger(ctx, *n.Sink)
	} else {
		_, l, err = connectorStore{j.Program[n.ID].In(j.Graph)}.openLedger(ctx)
	}
	if err != nil {
		return nil, named(n, err)
	}
	l.Name = n.Sink.Path
	return l, nil
}

func (all ledgers) close() (err error) {
	for _, l := range all {
		err = errors.Join(err, l.Close())
	}
	return err
}

// connectorStore holds values in the destination of a connector. It implements runs.Store and ledger.Store.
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

func (s connectorStore) Page(ctx context.Context, id string) ([]byte, error) {
	return s.Load(ctx, pagePrefix+id)
}

func (s connectorStore) State(ctx context.Context) (manifest.State, error) {
	value, err := s.Load(ctx, stateKey)
	output, _ := ledger.ParseValue(value)
	return output.Manifest.State, err
}

func (s connectorStore) openLedger(ctx context.Context) (value []byte, _ *ledger.Ledger, _ error) {
	type audited struct {
		value []byte
		plan.Audit
	}
	got, err := result(ctx, s.op, func() (got audited, err error) {
		if audit := s.op.Steps.Audit; audit != nil {
			got.value, got.Audit, err = audit(ctx, stateKey)
		} else {
			got.value, err = s.op.Steps.Load(ctx, stateKey)
		}
		return got, err
	})
	if err != nil {
		return nil, nil, named(&s.op.Node, err)
	}
	l, err := ledger.OpenValue(ctx, s.String(), got.value, got.Audit, s)
	return got.value, l, err
}

package steps

import (
	"context"
	"errors"

	"fletch/engine/exec"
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

// openLedger reads the ledger of a sink that stores state.
func (j *Job) openLedger(ctx context.Context, n *plan.Node) (l *ledger.Ledger, err error) {
	if n.WritesFiles() {
		l, err = publish.OpenLedger(ctx, *n.Sink)
	} else {
		_, l, err = connectorStore{j.operator(n)}.openLedger(ctx)
	}
	if err != nil {
		return nil, named(n, err)
	}
	l.Name = n.Sink.Path
	return l, nil
}

func (j *Job) withLedger(ctx context.Context, n *plan.Node, use func(*ledger.Ledger) error) error {
	l, err := j.openLedger(ctx, n)
	if err != nil {
		return err
	}
	return errors.Join(use(l), l.Close())
}

// connectorStore holds values in the destination of a connector. It implements runs.Store and ledger.Store.
type connectorStore struct{ op *exec.Operator }

// connectorStores returns those of the sinks that the job commits.
func (j *Job) connectorStores() (stores []runs.Store) {
	for _, n := range j.sinks() {
		if n.Connector != nil && n.StoresState() {
			stores = append(stores, connectorStore{j.operator(n)})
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

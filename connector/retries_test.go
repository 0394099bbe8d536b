package connector_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/local"
)

// TestLaterRunCommitsForSinkWithoutState checks what the guide promises a sink that has only Commit and Cleanup.
func TestLaterRunCommitsForSinkWithoutState(t *testing.T) {
	first, second := DB{t.TempDir()}, t.TempDir()
	var ids []string
	run := func(refusal error, config local.Config) error {
		job, to := engine.NewJob("copy"), OrderSink(second)
		commit := to.Commit
		to.Commit = func(ctx context.Context, id string, receipts []string) error {
			if ids = append(ids, id); refusal != nil {
				return refusal
			}
			return commit(ctx, id, receipts)
		}
		in := engine.FromSlice(job, orders)
		connector.Write(in, LedgerSink(first))
		connector.Write(in, to)
		_, err := local.Run(t.Context(), job, config)
		return err
	}
	if err := run(connector.Permanent(errBroken), local.Config{}); !errors.Is(err, errBroken) {
		t.Fatal(err)
	}
	if err := run(nil, local.Config{Resume: true}); err != nil {
		t.Fatal(err)
	}
	tx, err := first.Snapshot()
	committed, loadErr := committedOrders(second)
	staged, globErr := filepath.Glob(filepath.Join(second, ".*"))
	if err := errors.Join(err, loadErr, globErr); err != nil {
		t.Fatal(err)
	}
	if len(tx.Orders) != len(orders) || len(committed) != len(orders) || len(staged)+len(tx.Staged) > 0 || len(slices.Compact(ids)) != 1 {
		t.Errorf("the outputs have %v and %v, %v and %v are staged, and Commit got the ids %q", tx.Orders, committed, tx.Staged, staged, ids)
	}
}

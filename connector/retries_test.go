package connector_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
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

func TestLostStagedData(t *testing.T) {
	first, second := DB{t.TempDir()}, DB{t.TempDir()}
	run := func(loses bool) error {
		job, to := engine.NewJob("copy"), LedgerSink(second)
		commit, calls := to.CommitWith, 0
		to.CommitWith = func(ctx context.Context, id string, receipts []string, c connector.Change) error {
			if calls++; calls > 1 {
				return connector.Permanent(errors.New("the commit was repeated, although its data is gone"))
			} else if loses {
				return errors.Join(to.Cleanup(ctx, id), commit(ctx, id, receipts, c))
			}
			return commit(ctx, id, receipts, c)
		}
		in := engine.FromSlice(job, orders)
		connector.Write(in, LedgerSink(first))
		connector.Write(in, to)
		_, err := local.Run(t.Context(), job, local.Config{RunID: "monday"})
		return err
	}
	if err := run(true); !errors.Is(err, connector.ErrNotStaged) {
		t.Error(err)
	}
	if err := run(false); err != nil {
		t.Fatal(err)
	}
	for _, db := range []DB{first, second} {
		if tx, err := db.Snapshot(); err != nil || len(tx.Orders) != len(orders) || len(tx.Staged) > 0 {
			t.Errorf("an output has %v, and %v is staged: %v", tx.Orders, tx.Staged, err)
		}
	}
}

// TestLostMarker has a sink without state lose the reply of its commit, and then its staged data with the marker. That proves nothing.
func TestLostMarker(t *testing.T) {
	first, second, lost := DB{t.TempDir()}, DB{t.TempDir()}, false
	for _, resume := range []bool{false, true} {
		job, to := engine.NewJob("copy"), plainSink(second)
		commit := to.Commit
		to.Commit = func(ctx context.Context, id string, receipts []string) error {
			if err := commit(ctx, id, receipts); err != nil || lost {
				return err
			}
			lost = true
			return errors.Join(to.Cleanup(ctx, id), errBroken)
		}
		in := engine.FromSlice(job, orders)
		connector.Write(in, LedgerSink(first))
		connector.Write(in, to)
		if _, err := local.Run(t.Context(), job, local.Config{Resume: resume}); !strings.Contains(fmt.Sprint(err), "may be published") {
			t.Errorf("resume=%v: %v", resume, err)
		}
	}
	if tx, err := second.Snapshot(); err != nil || len(tx.Orders) != len(orders) {
		t.Errorf("the output has %v: %v", tx.Orders, err)
	}
}

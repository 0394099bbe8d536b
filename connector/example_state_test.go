package connector_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"fletch/connector"
)

// LedgerSink appends orders to a database.
func LedgerSink(db DB) connector.Sink[Order, string] {
	ledger := plainSink(db)
	ledger.Effect = connector.Appends
	ledger.Load = db.Get
	ledger.Save = func(ctx context.Context, c connector.Change) error {
		return db.Transact(ctx, func(tx *Tx) error { return swap(tx, c) })
	}
	ledger.CommitWith = func(ctx context.Context, id string, receipts []string, c connector.Change) error {
		return db.Transact(ctx, func(tx *Tx) error { return cmp.Or(swap(tx, c), commit(tx, id, receipts)) })
	}
	ledger.Contents = func(context.Context) (connector.Contents, error) {
		tx, err := db.Snapshot()
		if len(tx.Orders) == 0 {
			return connector.NoRecords, err
		}
		return connector.SomeRecords, err
	}
	return ledger
}

func swap(tx *Tx, c connector.Change) error {
	if !bytes.Equal(tx.Values[c.Key], c.Old) {
		return connector.ErrConflict
	}
	tx.Values[c.Key] = c.New
	return nil
}

// plainSink is the sink without state.
func plainSink(db DB) connector.Sink[Order, string] {
	return connector.Sink[Order, string]{
		Name: "ledger " + db.Dir,
		Write: func(ctx context.Context, id, attempt string, records iter.Seq[Order]) (string, error) {
			orders := slices.Collect(records)
			return attempt, db.Transact(ctx, func(tx *Tx) error {
				if tx.Staged[id] == nil {
					tx.Staged[id] = map[string][]Order{}
				}
				tx.Staged[id][attempt] = orders
				return nil
			})
		},
		Commit: func(ctx context.Context, id string, receipts []string) error {
			return db.Transact(ctx, func(tx *Tx) error { return commit(tx, id, receipts) })
		},
		Cleanup: func(ctx context.Context, id string) error {
			return db.Transact(ctx, func(tx *Tx) error {
				delete(tx.Staged, id)
				delete(tx.Committed, id)
				return nil
			})
		},
	}
}

func commit(tx *Tx, id string, attempts []string) error {
	if tx.Committed[id] {
		return nil
	}
	for _, attempt := range attempts {
		orders, ok := tx.Staged[id][attempt]
		if !ok {
			return connector.ErrNotStaged
		}
		tx.Orders = append(tx.Orders, orders...)
	}
	tx.Committed[id] = true
	return nil
}

// DB stands for the client of a database. It keeps all tables in one file, which a transaction replaces.
type DB struct{ Dir string }

// Tx is the tables, as a transaction sees them.
type Tx struct {
	Orders    []Order
	Staged    map[string]map[string][]Order // by id and attempt
	Committed map[string]bool               // by id
	Values    map[string][]byte
}

// Snapshot returns what the latest transaction has left.
func (db DB) Snapshot() (Tx, error) {
	tx, err := loadOne[Tx](filepath.Join(db.Dir, "tables"))
	if errors.Is(err, fs.ErrNotExist) {
		return Tx{Staged: map[string]map[string][]Order{}, Committed: map[string]bool{}, Values: map[string][]byte{}}, nil
	}
	return tx, err
}

// Get returns the value of a key.
func (db DB) Get(_ context.Context, key string) ([]byte, error) {
	tx, err := db.Snapshot()
	return tx.Values[key], err
}

// Transact stores all changes of f, or none if f fails. Transactions take turns.
func (db DB) Transact(ctx context.Context, f func(*Tx) error) error {
	lock, err := os.Open(db.Dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	tx, err := db.Snapshot()
	if err != nil {
		return err
	}
	if err := cmp.Or(f(&tx), ctx.Err()); err != nil {
		return err
	}
	draft := filepath.Join(db.Dir, "draft")
	if err := save(draft, slices.Values([]Tx{tx})); err != nil {
		return err
	}
	return errors.Join(os.Rename(draft, filepath.Join(db.Dir, "tables")), lock.Sync())
}

func loadOne[T any](path string) (value T, err error) {
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &value)
	}
	return value, err
}

package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"

	"fletch/connector"
)

// The engine's values for a target are the rows of its state table. Invariants:
//
//  1. A change locks its key before it compares the value, and keeps that lock until its transaction ends.
//  2. A change locks the target's state just before it writes, which is the last thing in its transaction. So one at a time creates, changes
//     or drops the state table, and a commit that is moving rows does not delay the renewal of a lease under another key.
//  3. Reading takes neither lock. A state table is dropped only when it is empty, so one that vanishes has no values.

func (s *sink) load(ctx context.Context, key string) (value []byte, err error) {
	err = s.step(ctx, func(tx session) error {
		to, err := findTable(ctx, tx, s.table)
		if err != nil {
			return err
		}
		found, err := findState(ctx, tx, to, false)
		if err == nil {
			value, err = found.read(ctx, tx, "value", key)
		}
		return err
	})
	return value, err
}

func (s *sink) save(ctx context.Context, c connector.Change) error {
	return s.atomically(ctx, func(tx session) error { return s.swap(ctx, tx, c, func() error { return nil }) })
}

// swap makes a change. It calls f once it knows that there is no conflict.
func (s *sink) swap(ctx context.Context, tx session, c connector.Change, f func() error) error {
	to, err := findTable(ctx, tx, s.table)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, s.limitIdling(len(c.New))); err != nil {
		return err
	}
	if err := lockName(ctx, tx, fmt.Sprint(statePrefix, to.oid, " ", c.Key)); err != nil {
		return err
	}
	before, err := findState(ctx, tx, to, false)
	if err != nil {
		return err
	}
	if err := before.compare(ctx, tx, c); err != nil {
		return err
	}
	if err := f(); err != nil {
		return err
	}
	if err := lockName(ctx, tx, fmt.Sprint(statePrefix, to.oid)); err != nil {
		return err
	}
	now, err := findState(ctx, tx, to, len(before.obsolete) > 0)
	if err != nil {
		return err
	}
	if err := now.compare(ctx, tx, c); err != nil { // a person may have reset the state meanwhile, or replaced the target
		return err
	}
	return now.write(ctx, tx, c, s.stagingSchema)
}

// read returns an expression of a key's row, or nil if there is none.
func (s state) read(ctx context.Context, tx session, expression, key string) (value []byte, err error) {
	if s.name == "" {
		return nil, nil
	}
	err = peek(ctx, tx, "SELECT "+expression+" FROM "+s.name+" WHERE key = $1", []any{key}, &value)
	return value, err
}

func (s state) compare(ctx context.Context, tx session, c connector.Change) error {
	got, err := s.read(ctx, tx, "sha256(value)", c.Key)
	if want := sha256.Sum256(c.Old); err != nil || bytes.Equal(got, want[:]) || got == nil && len(c.Old) == 0 {
		return err
	}
	return connector.Permanent(connector.ErrConflict)
}

// write stores a change. The schema is that of the option StagingSchema, which may be empty.
func (s state) write(ctx context.Context, tx session, c connector.Change, schema string) (err error) {
	if err := s.settle(ctx, tx); err != nil {
		return err
	}
	if len(c.New) == 0 {
		return s.remove(ctx, tx, c.Key)
	}
	if s.name == "" {
		if s.name, err = createState(ctx, tx, schema, s.of); err != nil {
			return err
		}
	}
	_, err = tx.Exec(ctx, "INSERT INTO "+s.name+" (key, value, target) VALUES ($1, $2, $3::oid) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value",
		c.Key, c.New, s.of.oid)
	return err
}

// remove deletes a key. It drops the table with its last one, unless subscribers have the table too, or somebody keeps reading it.
func (s state) remove(ctx context.Context, tx session, key string) error {
	if s.name == "" {
		return nil
	}
	isLast := "NOT EXISTS (SELECT FROM " + s.name + " WHERE key NOT IN ($1, $2))"
	_, err := tx.Exec(ctx, "DELETE FROM "+s.name+" WHERE key = $1 OR key = $2 AND "+isLast, key, replacedKey)
	if err != nil || !s.owned {
		return err
	}
	var needed bool
	if err := tx.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+s.name+") OR "+isPublished, s.name).Scan(&needed); err != nil || needed {
		return err
	}
	_, err = tx.Exec(ctx, "SAVEPOINT dropping; DROP TABLE "+s.name)
	if code(err) != "" {
		_, err = tx.Exec(ctx, "ROLLBACK TO dropping")
	}
	return err
}

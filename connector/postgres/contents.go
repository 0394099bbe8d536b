package postgres

import (
	"context"

	"fletch/connector"
)

// limitProbe keeps a query that only serves a warning from delaying the job. Finding one row can be slow, because the
// server scans past deleted ones until they are vacuumed.
const limitProbe = "SET LOCAL lock_timeout = '1ms'; SET LOCAL statement_timeout = '1s'"

func (s *sink) contents(ctx context.Context) (contents connector.Contents, err error) {
	err = s.transact(ctx, 0, func(tx session) error {
		to, err := findTable(ctx, tx, s.table)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, "SAVEPOINT probe; "+limitProbe); err != nil {
			return err
		}
		// Whatever the server refuses here, such as reading a foreign partition, the job may still be able to write.
		if contents, err = to.contents(ctx, tx); err != nil && code(err) == "" {
			return err
		}
		if _, err := tx.Exec(ctx, "ROLLBACK TO probe"); err != nil || contents != connector.SomeRecords {
			return err
		}
		found, err := findState(ctx, tx, to, false)
		if found.target != 0 && found.target != to.oid {
			contents = connector.ReplacedRecords
		}
		return err
	})
	return contents, err
}

// contents are unknown unless the user may see all rows.
func (t table) contents(ctx context.Context, tx session) (connector.Contents, error) {
	if visible, err := t.seesAll(ctx, tx); err != nil || !visible {
		return connector.UnknownContents, err
	}
	var hasRows bool
	if err := tx.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+t.name+")").Scan(&hasRows); err != nil {
		return connector.UnknownContents, err
	}
	if hasRows {
		return connector.SomeRecords, nil
	}
	return connector.NoRecords, nil
}

package postgres

import (
	"context"

	"fletch/connector"
)

// limitProbe keeps the search for a row from delaying the job. It can be slow, because the server
// scans past deleted ones until they are vacuumed.
const limitProbe = "SET LOCAL lock_timeout = '1ms'; SET LOCAL statement_timeout = '1s'"

func (s *sink) contents(ctx context.Context) (contents connector.Contents, err error) {
	err = s.step(ctx, func(tx session) error {
		to, err := findTable(ctx, tx, s.table)
		if err != nil {
			return err
		}
		found, err := findState(ctx, tx, to, false)
		if err != nil {
			return err
		}
		if inherited, err := found.isInherited(ctx, tx); inherited || err != nil {
			contents = connector.ReplacedRecords
			return err
		}
		if _, err := tx.Exec(ctx, "SAVEPOINT probe; "+limitProbe); err != nil {
			return err
		}
		// Whatever the server refuses here, such as reading a foreign partition, the job may still be able to write.
		if contents, err = to.contents(ctx, tx); err != nil && code(err) == "" {
			return err
		}
		_, err = tx.Exec(ctx, "ROLLBACK TO probe")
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

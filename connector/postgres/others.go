package postgres

import (
	"context"
	"fmt"

	"fletch/internal/base/text/units"
)

// A row is known to be of a run if RunColumn names one, or if its xmin is the transaction of a run's commit. Counting
// is not enough, because deleted rows and upserts leave room for those of other programs. VACUUM keeps xmin, but an
// UPDATE, a restore from a dump and an ALTER TABLE that rewrites the rows don't.

// commitPrefix and the ID of a transaction, as xmin shows it, are a key of the state table.
const commitPrefix = "xid:"

const giveUpAdvice = "Copy those rows elsewhere if you need them, and add --adopt, which gives them up"

// recordCommit stores the ID of the transaction that writes a run's rows.
func (s state) recordCommit(ctx context.Context, tx session) error {
	_, err := tx.Exec(ctx, `
		INSERT INTO `+s.name+` (key, value, target) VALUES ($1::text || txid_current() % 4294967296, '', $2::oid)
		ON CONFLICT (key) DO NOTHING`, commitPrefix, s.of.oid)
	return err
}

// checkOthers stops a repair that deletes all rows, unless runs have written them all.
func (t *target) checkOthers(ctx context.Context, tx session) error {
	r := t.repair
	if r == nil || r.ErasesOthers || !t.replace {
		return nil
	}
	var visible bool
	query := "SELECT has_table_privilege($1::oid, 'SELECT') AND " + reachesAll(policySelect)
	if err := tx.QueryRow(ctx, query, t.oid).Scan(&visible); err != nil {
		return err
	}
	if !visible {
		return stopf("to check that the repair erases no rows of other programs, the user needs SELECT on all rows and "+
			"columns of %s: grant that, or add --adopt, which gives up such rows", t.name)
	}
	all, unknown, err := t.countUnknown(ctx, tx)
	switch {
	case err != nil:
		return err
	case unknown > 0:
		return stopf("the repair would erase %s of %s that no recorded run is known to have written, as when another "+
			"program has inserted, updated or restored rows. %s",
			units.Plural(int(unknown), "row"), t.name, giveUpAdvice)
	case r.All && all > r.Records:
		return stopf("%s has %d rows, but the recorded runs have written only %d, so the rebuild would erase another "+
			"writer's. %s", t.name, all, r.Records, giveUpAdvice)
	}
	return nil
}

// countUnknown counts all rows, and those that are not known to be of a run.
func (t *target) countUnknown(ctx context.Context, tx session) (all, unknown int64, _ error) {
	s, err := findState(ctx, tx, t.table, false)
	if err != nil {
		return 0, 0, err
	}
	isCommit := "false"
	if s.name != "" {
		isCommit = fmt.Sprintf("EXISTS (SELECT FROM %s WHERE key = %s || writer)", s.name, literal(commitPrefix))
	}
	stamp := "''::text"
	if t.runColumn != "" {
		stamp = t.storedStamp()
	}
	// Every run has a slash. A commit also changes the stamps of others' rows, if its records lose against them.
	err = tx.QueryRow(ctx, `
		SELECT coalesce(sum(n), 0)::bigint,
			coalesce(sum(n) FILTER (WHERE strpos(stamp, '/') = 0 AND NOT (stamp = '' AND `+isCommit+`)), 0)::bigint
		FROM (SELECT `+stamp+`, stored.xmin::text, count(*) FROM `+t.name+` AS stored GROUP BY 1, stored.xmin)
			AS groups (stamp, writer, n)`).Scan(&all, &unknown)
	return all, unknown, err
}

// checkCatchUp is checkOverwritten for the redo of a run without records. Without RunColumn, it is an ordinary upsert.
func (t *target) checkCatchUp(ctx context.Context, tx session, records *winners) error {
	if t.repair == nil || t.replace || !t.keepsTally() || records == nil {
		return nil
	}
	matches, err := t.match(ctx, tx, *records)
	if err != nil {
		return err
	}
	return t.checkOverwritten(matches)
}

// checkOverwritten stops the redo of an upsert whose records would overwrite rows that no run has written.
func (t *target) checkOverwritten(matches []match) error {
	var rows int64
	for _, m := range matches {
		if !m.IsNew && m.Wins && parseStamp(m.Stamp).run == "" {
			rows += m.Records
		}
	}
	if rows == 0 || t.repair.ErasesOthers {
		return nil
	}
	return stopf("the redo would overwrite %s of %s that no recorded run has written. %s",
		units.Plural(int(rows), "row"), t.name, giveUpAdvice)
}

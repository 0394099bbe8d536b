package postgres

import "context"

// The redo of an upsert leaves the rows that all runs would have left, had this one written its new records at once.
// The table keeps no old values, so the redo relies on these invariants:
//
//  1. No other run has had a record with the key of an unshared row. Its run may delete it, or lower its version.
//  2. A shared row beats all other records that runs have had for its key. It still does with other values, unless its
//     version is lower.
//  3. Each record of a run has the key of one of its own rows, or of another run's shared row. If the table has as
//     many of those as the tally says, none was deleted, so a key that the run gains is really new.
//
// Storing the keys of each run would tell which rows were deleted, but would grow with every record ever written.

// checkUpsert is checkExact for an upsert.
func (t *target) checkUpsert(ctx context.Context, tx session, records *winners) (obsolete int64, err error) {
	expected, err := t.loadTally(ctx, tx)
	if err != nil {
		return 0, err
	}
	found, err := t.countStamps(ctx, tx)
	if err != nil {
		return 0, err
	}
	if err := t.checkStamped(expected, found); err != nil {
		return 0, err
	}
	if err := t.checkNullKeys(ctx, tx); err != nil || records == nil {
		return 0, err
	}
	matches, err := t.match(ctx, tx, *records)
	if err != nil {
		return 0, err
	}
	withdrawn, gained := compareRun(found[t.run], matches)
	switch {
	case withdrawn.Shared > 0:
		return 0, stopf("the redo drops, or lowers the version of, %d of the run's rows in %s that have overwritten "+
			"or won against other values, which it can't bring back", withdrawn.Shared, t.name)
	case gained > 0 && t.redo.Records > 0 && mayLackKeys(t.run, expected, found):
		return 0, stopf("rows of %s were deleted, or overwritten outside of a run, and may return: the run has no "+
			"row there for %d of the records that the redo would write", t.name, gained)
	}
	if err := t.checkOverwritten(matches); err != nil || withdrawn.Unshared <= 0 {
		return 0, err
	}
	return withdrawn.Unshared, t.checkPrivilege(ctx, tx, "DELETE", policyDelete)
}

// checkStamped fails unless the stamps tell apart the rows of the run, of earlier ones and of later ones.
func (t *target) checkStamped(expected, found tally) error {
	switch own := expected[t.run]; {
	case own.Records < t.redo.Records:
		return stopf("the run has written %s without Upsert and RunColumn, so its rows are unknown", t.name)
	case own.Records > t.redo.Records:
		return t.errSurplus(own.Records, t.redo.Records)
	case found[t.run].rows() > own.rows():
		return t.errSurplus(found[t.run].rows(), own.rows())
	}
	for _, run := range t.redo.Later {
		if _, ok := expected[run]; !ok {
			return stopf("the later run %s has written %s without Upsert and RunColumn, so its rows are unknown",
				run, t.name)
		}
	}
	return nil
}

// checkNullKeys fails if rows may conflict with records although sameKey does not hold. The catalog has had the column
// only since PostgreSQL 15, hence the JSON.
func (t *target) checkNullKeys(ctx context.Context, tx session) error {
	var ambiguous bool
	err := tx.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM pg_index i WHERE indrelid = $1 AND to_jsonb(i) ->> 'indnullsnotdistinct' = 'true')
			AND EXISTS (SELECT FROM `+t.name+` WHERE `+t.hasNullKey()+`)`, t.oid).Scan(&ambiguous)
	if err == nil && ambiguous {
		return stopf("%s has keys with a NULL under NULLS NOT DISTINCT, whose runs RunColumn does not track", t.name)
	}
	return err
}

// compareRun counts the run's rows that its new records don't uphold, and the other rows that they write.
func compareRun(own counts, matches []match) (withdrawn counts, gained int64) {
	withdrawn = own
	for _, m := range matches {
		switch {
		case m.Redone && !parseStamp(m.Stamp).shared:
			withdrawn.Unshared -= m.Records
		case m.Redone && !m.Older:
			withdrawn.Shared -= m.Records
		case !m.Redone && (m.IsNew || m.Wins):
			gained += m.Records
		}
	}
	return withdrawn, gained
}

// mayLackKeys reports whether a row may have been deleted for whose key a run has had a record.
func mayLackKeys(run string, expected, found tally) bool {
	own := expected[run]
	if found[run].rows() < own.rows() {
		return true
	}
	if own.Records == own.rows() { // none has lost or been overwritten
		return false
	}
	for other, c := range expected {
		if found[other].Shared < c.Shared {
			return true
		}
	}
	return false
}

package postgres

import (
	"context"

	"fletch/connector"
)

// findTargetOf returns the target of a run's commit. redo is nil for an ordinary run.
func (s *sink) findTargetOf(ctx context.Context, tx session, run string, redo *connector.Redo) (*target, error) {
	to, err := s.findTarget(ctx, tx, writing)
	if err != nil {
		return nil, err
	}
	to.run, to.changes = escapeRun(run), tally{}
	to.repair = redo
	switch {
	case redo == nil:
	case redo.All:
		to.replace = true
	case redo.Records > 0, to.keys != nil && len(redo.Later) > 0: // otherwise it catches up like an ordinary run
		to.redo = &connector.Redo{Records: redo.Records, Later: each(redo.Later, escapeRun)}
	}
	return to, to.lockTally(ctx, tx)
}

// checkRedo is connector.Sink.CheckRedo. It does not block the table's other users.
func (s *sink) checkRedo(ctx context.Context, id string, receipts []receipt, redo connector.Redo) error {
	return s.step(ctx, func(tx session) error {
		to, err := s.findTargetOf(ctx, tx, redo.Run, &redo)
		if err != nil {
			return err
		}
		if err := to.checkRepairable(ctx, tx); err != nil {
			return err
		}
		if err := to.checkOthers(ctx, tx); err != nil {
			return err
		}
		if len(receipts) == 0 {
			_, err := to.checkExact(ctx, tx, nil)
			return err
		}
		staged, err := findStaging(ctx, tx, id)
		if err != nil {
			return err
		}
		records, err := staged.verify(ctx, tx, receipts)
		if err != nil {
			return err
		}
		// A rebuild brings together the keys of all runs. Its commit would fail only after those of other outputs.
		if err := to.checkKeys(ctx, tx, records); err != nil {
			return err
		}
		_, err = to.checkExact(ctx, tx, &records)
		return err
	})
}

// checkRepairable checks the options and privileges that a repair needs.
func (t *target) checkRepairable(ctx context.Context, tx session) error {
	if t.redo != nil && !t.replace && t.runColumn == "" {
		return stopf("%s does not say which run has written a row: add a text column, and name it with the option "+
			"postgres.RunColumn, so that future runs can be redone", t.name)
	}
	if t.redo != nil {
		if visible, err := t.seesAll(ctx, tx); err != nil {
			return err
		} else if !visible {
			return refuse("to find the run's rows, the user needs SELECT on all rows of %s", t.name)
		}
	}
	if t.replace || t.redo != nil && t.keys == nil {
		if err := t.checkCascades(ctx, tx); err != nil {
			return err
		}
		return t.checkPrivilege(ctx, tx, "DELETE", policyDelete)
	}
	if t.redo != nil {
		return t.checkPrivilege(ctx, tx, "UPDATE", policyUpdate)
	}
	return nil
}

// checkPrivilege fails unless the user may apply a command to all rows.
func (t *target) checkPrivilege(ctx context.Context, tx session, command, policy string) error {
	var granted, all bool
	query := "SELECT has_table_privilege($1::oid, $2), " + reachesAll(policy)
	switch err := tx.QueryRow(ctx, query, t.oid, command).Scan(&granted, &all); {
	case err != nil:
		return err
	case !granted:
		return refuse("permission denied: for this repair, the user needs %s on %s", command, t.name)
	case !all:
		return refuse("row-level security may keep the repair from rows of %s: the user needs BYPASSRLS, or a policy "+
			"FOR %s USING (true) and no restrictive one", t.name, command)
	}
	return nil
}

// checkExact fails unless a redo leaves the right rows, and returns how many it deletes. The records are nil if they
// are not yet staged.
func (t *target) checkExact(ctx context.Context, tx session, records *winners) (obsolete int64, err error) {
	if t.redo == nil {
		return 0, t.checkCatchUp(ctx, tx, records)
	}
	if t.keys != nil {
		if obsolete, err = t.checkUpsert(ctx, tx, records); err != nil || obsolete == 0 {
			return 0, err
		}
		return obsolete, t.checkCascades(ctx, tx)
	}
	rows := " FROM " + t.name
	if !t.replace {
		rows = t.unsharedRows()
	}
	switch err := tx.QueryRow(ctx, "SELECT count(*)"+rows).Scan(&obsolete); {
	case err != nil || obsolete == t.redo.Records:
		return obsolete, err
	case obsolete > t.redo.Records && t.replace && t.repair.ErasesOthers:
		return obsolete, nil
	case obsolete > t.redo.Records:
		return 0, t.errSurplus(obsolete, t.redo.Records)
	case t.replace:
		return 0, stopf("%s has %d of the run's %d rows, so deleted rows would return",
			t.name, obsolete, t.redo.Records)
	}
	return 0, stopf("%s has %d of the run's %d rows: the others were deleted and would return, or were written "+
		"without RunColumn", t.name, obsolete, t.redo.Records)
}

func (t *target) errSurplus(found, written int64) error {
	return stopf("%d rows of %s count as the run's, but it has written only %d, so another writer's would be lost",
		found, t.name, written)
}

// removeRun checks a redo, and deletes the rows of the run that no record updates. The table must be locked.
func (t *target) removeRun(ctx context.Context, tx session, records winners) error {
	obsolete, err := t.checkExact(ctx, tx, &records)
	if err != nil || t.redo == nil {
		return err
	}
	t.changes.add(t.run, counts{Records: -t.redo.Records, Unshared: -obsolete})
	if obsolete == 0 || t.replace {
		return nil
	}
	return t.deleteObsolete(ctx, tx, records)
}

func (t *target) deleteObsolete(ctx context.Context, tx session, records winners) error {
	// If its statistics lack the run, the server expects one row, and would scan all records again for each row.
	if _, err := tx.Exec(ctx, "SET LOCAL enable_nestloop = off"); err != nil {
		return err
	}
	rows, args := t.unsharedRows(), []any(nil)
	if t.keys != nil {
		rows += " AND NOT EXISTS (SELECT FROM " + t.excluded(records.staging) + " WHERE " + t.sameKey() + ")"
		args = append(args, records.tags)
	}
	if _, err := tx.Exec(ctx, "DELETE"+rows, args...); err != nil {
		return err
	}
	var left bool
	if err := tx.QueryRow(ctx, "SELECT EXISTS (SELECT"+rows+")", args...).Scan(&left); err != nil {
		return err
	}
	if left {
		return refuse("a trigger or a rule has kept the redo from deleting the run's rows of %s: disable it", t.name)
	}
	_, err := tx.Exec(ctx, "SET LOCAL enable_nestloop TO DEFAULT")
	return err
}

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/connector"
)

// The winners' rows reach the target exactly once, however often the commit is tried, and also if tries overlap or come late. Invariants:
//
//  1. An attempt stages its rows in one transaction, under a random tag, and returns its receipt after that has committed. So the rows of a
//     receipt are complete and never change, and those of other attempts are never selected.
//  2. One transaction moves the rows and sets the marker, which is in the staging table's comment. So the marker is there if and only if the
//     rows were moved.
//  3. A try locks the staging table before it reads the marker, and reads at READ COMMITTED. So tries run one at a time, and each sees the
//     marker of those before it.
//  4. The clean-up drops the marker together with the rows. A later try finds no table, or one that a late begin step has made, whose OID is
//     not that of the receipts. It fails in both cases.
//  5. A try counts the staged rows before it moves them, because a crash of the server empties an unlogged table. It reads the marker first,
//     which survives that crash.
//
// A crash before COMMIT rolls everything back, including the marker. If the reply to COMMIT is lost, the outcome is unknown, so the error is not
// marked as rolled back. The next try finds out from the marker.

// blockedCommit is a try of a commit that has timed out on a lock. Until the blocker's transaction ends, another try would only write the same
// rows again, hold their locks, and leave them to VACUUM.
type blockedCommit struct {
	by    *blocker
	err   error
	until time.Time // when to try anyway, because a rollback to a savepoint may have released the lock
}

// commit moves the staged rows into the target, and makes the change unless it has no key.
func (s *sink) commit(ctx context.Context, id string, receipts []receipt, change connector.Change) error {
	began := time.Now()
	err := s.atomically(ctx, func(tx session) (err error) {
		var to *target
		move := func() (err error) {
			to, err = s.commitIn(ctx, tx, id, receipts, change)
			return err
		}
		if change.Key == "" {
			err = move()
		} else {
			err = s.swap(ctx, tx, change, move)
		}
		if err != nil || to == nil {
			return err
		}
		return to.storeRun(ctx, tx, change.Key != "")
	})
	if locked, ok := errors.AsType[*lockError](err); ok && locked.by != nil {
		s.blocked.CompareAndSwap(nil, &blockedCommit{locked.by, errors.New(err.Error()), time.Now().Add(max(time.Minute, 10*time.Since(began)))})
	}
	return s.nameCulprit(ctx, id, receipts, change, err)
}

// atomically is step for a change that the engine must know the outcome of. Whatever fails before the statement COMMIT has rolled back.
func (s *sink) atomically(ctx context.Context, f func(session) error) error {
	committing := false
	err := s.step(ctx, func(tx session) error {
		err := f(tx)
		committing = err == nil
		return err
	})
	if committing {
		return err
	}
	return connector.RolledBack(err)
}

// commitIn returns the table to which it has moved the rows, or nil if an earlier try has done so.
func (s *sink) commitIn(
	ctx context.Context, tx session, id string, receipts []receipt, c connector.Change,
) (*target, error) {
	staged, err := findStaging(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(receipts, func(r receipt) bool { return r.Table != staged.oid }) {
		return nil, errNoStaging
	}
	if first, err := staged.claim(ctx, tx); err != nil || !first {
		return nil, err
	}
	if err := s.checkBlocker(ctx, tx); err != nil {
		return nil, err
	}
	to, err := s.findTargetOf(ctx, tx, c.Run, c.Redo)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(receipts, func(r receipt) bool { return r.Schema != to.schema }); i >= 0 {
		return nil, refuse("the rows were staged for a table in schema %q, but the search path now leads to %s: "+
			"repeat the command that has staged them", receipts[i].Schema, to.name)
	}
	records, err := staged.verify(ctx, tx, receipts)
	if err != nil {
		return nil, err
	}
	if err := to.move(ctx, tx, records); err != nil {
		return nil, err
	}
	_, err = tx.Exec(ctx, "SET CONSTRAINTS ALL IMMEDIATE") // deferred ones may wait for locks, too
	return to, err
}

// checkBlocker returns the error of an earlier try as long as its cause lasts.
func (s *sink) checkBlocker(ctx context.Context, tx session) error {
	earlier := s.blocked.Load()
	if earlier != nil && time.Now().Before(earlier.until) {
		if lasts, err := earlier.by.lasts(ctx, tx); lasts || err != nil {
			return cmp.Or(err, earlier.err)
		}
	}
	s.blocked.Store(nil)
	return nil
}

// claim waits for other commits, and reports whether none of them has succeeded. If so, it marks the rows as committed, which takes effect
// only with the transaction.
func (s staging) claim(ctx context.Context, tx session) (first bool, err error) {
	m, _, err := s.lock(ctx, tx, true)
	if err != nil || m.Committed {
		return false, err
	}
	m.Committed = true
	return true, s.mark(ctx, tx, m)
}

// winners are the staged records of a commit's receipts.
type winners struct {
	staging staging
	tags    []int64
	count   int64
}

// verify checks that all records of the receipts are staged, and returns them.
func (s staging) verify(ctx context.Context, tx session, receipts []receipt) (_ winners, err error) {
	var tags []int64
	var got, want int64
	for _, r := range receipts {
		tags, want = append(tags, r.Tag), want+r.Rows
	}
	count := "count(*)"
	if s.packed {
		count = "coalesce(sum(" + countColumn + "), 0)"
	}
	if err = tx.QueryRow(ctx, "SELECT "+count+s.winners(), tags).Scan(&got); err == nil && got != want {
		return winners{}, refuse("%w: the staging table %s has %d of the job's %d rows, as after a crash "+
			"of the server or a failover: run the job again; "+
			"if the database has logical replication, staged rows are durable only if the option StagingSchema names an unpublished schema",
			connector.ErrNotStaged, s.name, got, want)
	}
	return winners{s, tags, want}, err
}

// move inserts staged records.
//
// Fetching them and sending them back with COPY would save about 40% on a fast network. But the server waits without a time limit for the
// data of a COPY, so a process that stops would keep its locks, and block every later try of the commit.
func (t *target) move(ctx context.Context, tx session, records winners) error {
	if err := t.checkIntervals(ctx, tx, records.staging, records.tags); err != nil {
		return err
	}
	if err := t.remove(ctx, tx, records); err != nil {
		return err
	}
	if t.keepsTally() {
		if err := t.account(ctx, tx, records); err != nil {
			return err
		}
	}
	_, err := tx.Exec(ctx, t.insert(records.staging), records.tags)
	if code(err) == codeCardinality && t.keys != nil {
		return fmt.Errorf("several records have the same key %q: %s: %w", t.keys, keepOne, err)
	}
	return err
}

// remove deletes the rows that the records replace.
func (t *target) remove(ctx context.Context, tx session, records winners) error {
	if t.repair == nil && !t.replace {
		return nil
	}
	if t.redo != nil {
		if err := t.checkRepairable(ctx, tx); err != nil {
			return err
		}
	}
	// Without the lock, two jobs would not see each other's rows, and both would stay. TRUNCATE would wait for all
	// readers, including this job's holder, and show older snapshots an empty table.
	if _, err := tx.Exec(ctx, "LOCK TABLE "+t.name+" IN SHARE ROW EXCLUSIVE MODE"); err != nil {
		return err
	}
	if err := t.checkOthers(ctx, tx); err != nil {
		return err
	}
	if err := t.removeRun(ctx, tx, records); err != nil || !t.replace {
		return err
	}
	if _, err := tx.Exec(ctx, "DELETE FROM "+t.name); err != nil {
		return err
	}
	return t.checkEmptied(ctx, tx)
}

// storeRun notes in the state table which rows the commit has written. It follows the engine's change, which creates
// that table. Without it, there is no run to repair.
func (t *target) storeRun(ctx context.Context, tx session, hasChange bool) error {
	if !hasChange && !t.keepsTally() {
		return nil
	}
	if err := lockName(ctx, tx, fmt.Sprint(statePrefix, t.oid)); err != nil {
		return err
	}
	s, err := findState(ctx, tx, t.table, false)
	if err != nil || s.target == 0 {
		return err
	}
	var obsolete []string // prefixes of keys
	if hasChange {
		obsolete = append(obsolete, replacedKey)
	}
	if t.replace {
		obsolete = append(obsolete, tallyPrefix, commitPrefix)
	}
	if _, err := tx.Exec(ctx, "DELETE FROM "+s.name+" WHERE key ^@ ANY ($1)", obsolete); err != nil {
		return err
	}
	if t.run != "" {
		err = s.recordCommit(ctx, tx)
	}
	if err != nil || !t.keepsTally() {
		return err
	}
	return s.addTally(ctx, tx, t.changes)
}

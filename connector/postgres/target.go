package postgres

import (
	"context"
	"fmt"
	"slices"

	"fletch/connector"
)

// target is the table that a sink writes, with its names and types resolved.
type target struct {
	table
	columns []column
	replace bool
	cascade bool
	keys    []string // of an upsert
	updated []string // the other columns of an upsert
	newer   *newer   // nil without KeepNewer

	runColumn string // empty without RunColumn

	// These describe one commit. For a rebuild, replace is set.
	run     string          // empty if there is none
	repair  *connector.Redo // nil for an ordinary run
	redo    *connector.Redo // nil unless the commit must tell the rows of some runs from the others
	changes tally
}

// findTarget takes no lock, so a task that stages rows does not block changes of the table.
func (s *sink) findTarget(ctx context.Context, tx session, d direction) (to *target, err error) {
	to = &target{replace: s.replace, cascade: s.cascade}
	if to.table, err = findTable(ctx, tx, s.table); err != nil {
		return nil, err
	}
	if to.kind != "r" && to.kind != "p" {
		return nil, refuse("%s is not a table of this database: views and foreign tables can't be written", to.name)
	}
	if err := to.bind(ctx, tx, s.fields, s.runColumn, d); err != nil || s.keys == nil {
		return to, err
	}
	for _, key := range s.keys {
		c, err := find(to.columns, key)
		if err != nil {
			return nil, fmt.Errorf("the record needs a field for each column of the key: %w", err)
		}
		to.keys = append(to.keys, c.name)
	}
	to.updated = slices.DeleteFunc(namesOf(to.columns), func(name string) bool { return slices.Contains(to.keys, name) })
	if s.newer != "" {
		to.newer, err = to.findNewer(ctx, tx, s.newer)
	}
	return to, err
}

// bind finds the columns of the fields. A trigger before INSERT, for each row, or a rule may replace a NULL, and then the server decides.
func (t *target) bind(ctx context.Context, tx session, fields []field, runColumn string, d direction) error {
	all, err := listColumns(ctx, tx, "$1", `attnotnull
		AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid IN (`+t.members()+`) AND tgtype & 7 = 7)
		AND NOT EXISTS (SELECT FROM pg_rewrite WHERE ev_class = $1)`, t.oid)
	if err != nil {
		return err
	}
	if t.columns, err = bind(ctx, tx, all, fields, d); err != nil || runColumn == "" {
		return err
	}
	return t.bindRunColumn(all, runColumn)
}

// checkColumns checks the privileges on the columns, and that those without a field can do without a value.
func (t *target) checkColumns(ctx context.Context, tx session) error {
	inserted, updated := t.withRunColumn(namesOf(t.columns)), t.updated
	if t.keys != nil {
		updated = t.withRunColumn(updated)
	}
	if err := t.checkRight(ctx, tx, "INSERT", inserted); err != nil {
		return err
	}
	if err := t.checkRight(ctx, tx, "UPDATE", updated); err != nil {
		return err
	}
	if err := t.checkRight(ctx, tx, "SELECT", slices.Concat(t.keys, updated)); err != nil {
		return err
	}
	// A trigger before INSERT, for each row, may supply a value. These are the low three bits of its type.
	needed, err := list[string](ctx, tx, `
		SELECT attname::text FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
		WHERE attrelid = $1 AND attnum > 0 AND attname <> ALL ($2::text[]) AND (attnotnull OR typnotnull) AND NOT atthasdef AND attidentity = ''
			AND typdefault IS NULL AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = $1 AND tgtype & 7 = 7)
		ORDER BY attnum`, t.oid, inserted)
	if err == nil && len(needed) > 0 {
		return refuse("column %q is NOT NULL and has no default: give the record a field for it", needed[0])
	}
	return err
}

// checkStatements has the server plan the statements of the commit. That finds generated columns, a key without a unique index, and the
// remaining privileges.
func (t *target) checkStatements(ctx context.Context, tx session, from staging) error {
	_, err := tx.Exec(ctx, "EXPLAIN "+t.insert(from), []int64{})
	if code(err) == codeNoUniqueIndex {
		return refuse("the key %q of Upsert needs a primary key or a unique index on exactly these columns", t.keys)
	}
	if code(err) == codeNoOperator && t.newer != nil {
		return refuse("column %q of KeepNewer needs a type that has an order, such as a time or a number: %w", t.newer.name, err)
	}
	if err == nil && t.replace {
		if _, err := tx.Exec(ctx, "EXPLAIN DELETE FROM "+t.name); err != nil {
			return fmt.Errorf("delete the rows that Replace replaces: %w", err)
		}
		return t.checkReplace(ctx, tx)
	}
	return err
}

// checkCascades fails if deleting rows would delete or change rows that the commit does not replace.
func (t *target) checkCascades(ctx context.Context, tx session) error {
	if t.cascade {
		return nil
	}
	// The actions are CASCADE, SET NULL and SET DEFAULT.
	keys, err := list[string](ctx, tx, `
		SELECT format('%I of %s', conname, conrelid::regclass) FROM pg_constraint
		WHERE confdeltype IN ('c', 'n', 'd') AND confrelid IN (`+t.members()+`)
			AND NOT ($1 AND conrelid IN (`+t.members()+`))
		ORDER BY oid`, t.replace)
	if err != nil || len(keys) == 0 {
		return err
	}
	return refuse("if rows of %s are deleted, the foreign key %s deletes or changes the rows that refer to them, "+
		"even if the job writes the same keys again: add the option postgres.Cascade() to allow that", t.name, keys[0])
}

// insert returns a statement that takes the tags as $1.
func (t *target) insert(from staging) string {
	if t.newer != nil {
		return t.insertFrom(func(c column) string { return quote(c.name) }, " FROM ("+t.records(from)+") AS r")
	}
	return t.insertFrom(from.value, from.winners())
}

// records returns a query for the staged records that the commit writes. It takes the tags as $1.
func (t *target) records(from staging) string {
	if t.newer != nil {
		return t.newest(from.records(t.columns))
	}
	return from.records(t.columns)
}

// insertFrom returns a statement that inserts the values of staged columns, which the clauses select. Like COPY, it writes them into
// identity columns too.
func (t *target) insertFrom(value func(column) string, clauses string) string {
	values := commas(t.columns, func(c column) string { return c.cast(value(c)) })
	if t.runColumn != "" {
		values += ", " + stamp{run: t.run}.sql()
	}
	sql := fmt.Sprintf("INSERT INTO %s AS stored (%s) OVERRIDING SYSTEM VALUE SELECT %s%s",
		t.name, commas(t.withRunColumn(namesOf(t.columns)), quote), values, clauses)
	if t.keys == nil {
		return sql
	}
	return sql + t.onConflict()
}

package postgres

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"fletch/connector"
)

// stateTable holds the engine's values for one target, and may be in any schema. Two things tie it to the target. Its column target, a
// regclass, follows a rename and survives a dump. Its comment has the target's name, which a rebuilt table inherits.
//
// Each target has a table of its own, so that the catalog tells every role whether there is a state, even one that the role may not read.
type stateTable struct {
	name   string // with its schema, quoted
	named  bool   // its comment names the target
	owned  bool   // the user may drop it and change its comment
	target uint32 // as in its rows; zero if it has none
	orphan bool   // that table has been dropped
}

// state is what a search for a target's state table has found.
type state struct {
	stateTable // without a name if there is none
	of         table
	obsolete   []stateTable // of earlier tables with the name of a target that is empty, and therefore starts afresh
}

const (
	statePrefix  = "fletch_state_"
	stateComment = "The state of Fletch for " // and the target's name

	// replacedKey has a value from the time when a table takes over another one's state until a commit changes that
	// state. So saving the record of a job that then stops does not hide the replacement from the next job.
	replacedKey = "replaced:"

	// stateStem is the start of the name of a table that was created for the target whose OID is $1. After a rename of the target, that is all
	// that other roles can go by. A restored database reuses OIDs, but usually has another one itself.
	stateStem = "(SELECT '" + statePrefix + "' || oid || '_' || $1::oid || '_' FROM pg_database WHERE datname = current_database())"
)

// findState looks in all schemas. wasEmpty says that the target was empty before this transaction wrote to it.
func findState(ctx context.Context, tx session, to table, wasEmpty bool) (state, error) {
	tables, err := listStates(ctx, tx, to)
	if err != nil {
		return state{}, err
	}
	var renamed, replaced, unused []stateTable
	for _, t := range tables {
		err := peek(ctx, tx, "SELECT target::oid, NOT EXISTS (SELECT FROM pg_class WHERE oid = target) FROM "+t.name+" LIMIT 1", nil, &t.target, &t.orphan)
		switch {
		case err != nil:
			return state{}, err
		case t.named && t.target == to.oid:
			return state{stateTable: t, of: to}, nil
		case t.target == to.oid:
			renamed = append(renamed, t)
		case t.named && t.target == 0:
			unused = append(unused, t)
		case t.named:
			replaced = append(replaced, t)
		}
	}
	s := state{of: to}
	if len(replaced) > 0 && !wasEmpty {
		if wasEmpty, err = to.isEmpty(ctx, tx, replaced[0]); err != nil {
			return state{}, err
		}
	}
	if wasEmpty {
		s.obsolete, replaced = replaced, nil
	}
	all := slices.Concat(renamed, replaced)
	if len(all) > 1 {
		return state{}, refuse("%s has replaced another table, and both %s and %s have a state for it: drop the one that does not describe its rows",
			to.name, all[0].name, all[1].name)
	}
	if all = append(all, unused...); len(all) > 0 {
		s.stateTable = all[0]
	}
	return s, nil
}

// listStates returns the state tables that the user can use, beginning with those that name the target. It fails if the target has another one.
//
// Even a query runs code of a table's owner. So the owner must be one who can act as the user anyway, or put a trigger on the target.
func listStates(ctx context.Context, tx session, to table) (tables []stateTable, err error) {
	rows := tx.rows(ctx, `
		SELECT format('%I.%I', nspname, c.relname), obj_description(c.oid, 'pg_class') IS NOT DISTINCT FROM $2 AS named,
			starts_with(c.relname, `+stateStem+`), pg_has_role(c.relowner, 'USAGE'), t.relowner::regrole::text,
			(pg_has_role(c.relowner, current_user, 'MEMBER') OR pg_has_role(c.relowner, t.relowner, 'MEMBER'))
				AND has_schema_privilege(n.oid, 'USAGE') AND NOT row_security_active(c.oid)
				AND (SELECT bool_and(has_table_privilege(c.oid, p)) FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p)
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace, pg_class t
		WHERE t.oid = $1 AND starts_with(c.relname, '`+statePrefix+`') AND c.relkind = 'r' AND c.relpersistence <> 't'
		ORDER BY named DESC, 1`, to.oid, stateComment+to.name)
	var (
		t       stateTable
		created bool
		owner   string
		usable  *bool // nil if the table has just been dropped
	)
	_, err = pgx.ForEachRow(rows, []any{&t.name, &t.named, &created, &t.owned, &owner, &usable}, func() error {
		switch {
		case usable == nil:
		case *usable:
			tables = append(tables, t)
		case t.named || created:
			return refuse("the state of %s is in %s, which belongs to another role: to share it, make %s its owner, and grant each role that writes "+
				"the table SELECT, INSERT, UPDATE and DELETE on it, and USAGE on its schema", to.name, t.name, owner)
		}
		return nil
	})
	return tables, err
}

// peek scans the row of a query, if there is one and its table still exists. It keeps no lock, which would keep others from dropping the table.
func peek(ctx context.Context, tx session, query string, args []any, into ...any) error {
	if _, err := tx.Exec(ctx, "SAVEPOINT peek"); err != nil {
		return err
	}
	if err := tx.QueryRow(ctx, query, args...).Scan(into...); err != nil && !errors.Is(err, pgx.ErrNoRows) && code(err) != codeNoTable {
		return err
	}
	_, err := tx.Exec(ctx, "ROLLBACK TO peek; RELEASE peek")
	return err
}

// isEmpty decides whether the table inherits the state of an earlier one with its name.
func (t table) isEmpty(ctx context.Context, tx session, earlier stateTable) (empty bool, err error) {
	contents, err := t.contents(ctx, tx)
	if err != nil {
		return false, err
	}
	if contents == connector.UnknownContents {
		return false, refuse("%s has replaced a table whose state is in %s, and keeps that state if it has rows: to check that, the user needs "+
			"SELECT on all of its rows; to start afresh, drop the state", t.name, earlier.name)
	}
	return contents == connector.NoRecords, nil
}

func (s state) isOfAnotherTable() bool { return s.target != 0 && s.target != s.of.oid }

// isInherited reports whether the engine's values describe the rows of a table that the target has replaced.
func (s state) isInherited(ctx context.Context, tx session) (bool, error) {
	if s.isOfAnotherTable() {
		return true, nil
	}
	mark, err := s.read(ctx, tx, "value", replacedKey)
	return len(mark) > 0, err
}

// settle stores what the search has concluded, so that it still holds when the target has other rows or another name.
func (s state) settle(ctx context.Context, tx session) error {
	var statements []string
	for _, t := range s.obsolete {
		if t.orphan {
			statements = append(statements, "DROP TABLE "+t.name)
		} else {
			statements = append(statements, commentOn(t.name, ""))
		}
	}
	if s.isOfAnotherTable() {
		statements = append(statements, fmt.Sprintf(`
			UPDATE %[1]s SET target = %[2]d::oid;
			INSERT INTO %[1]s (key, value, target) VALUES (%[3]s, 'true', %[2]d::oid) ON CONFLICT (key) DO NOTHING`,
			s.name, s.of.oid, literal(replacedKey)))
	}
	if s.owned && !s.named {
		statements = append(statements, commentOn(s.name, stateComment+s.of.name))
	}
	if len(statements) == 0 {
		return nil
	}
	if _, err := tx.Exec(ctx, strings.Join(statements, "; ")); err != nil {
		return fmt.Errorf("update the state tables, because %s has been renamed or replaced: %w", s.of.name, err)
	}
	return nil
}

// createState returns the name of a new state table. It must be logged, so unlike a staging table, it can't be hidden from a publication.
func createState(ctx context.Context, tx session, schema string, to table) (name string, err error) {
	if schema, err = chooseSchema(ctx, tx, schema, to); err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(to.name))
	if err := tx.QueryRow(ctx, "SELECT format('%I.%I', $2::text, "+stateStem+" || $3::text)", to.oid, schema, fmt.Sprintf("%x", sum[:4])).Scan(&name); err != nil {
		return "", err
	}
	create := "CREATE TABLE " + name + " (key text PRIMARY KEY, value bytea NOT NULL, target regclass NOT NULL); " + commentOn(name, stateComment+to.name)
	if _, err := tx.Exec(ctx, create); err != nil {
		return "", err
	}
	var published bool
	if err := tx.QueryRow(ctx, "SELECT "+isPublished, name).Scan(&published); err != nil || !published {
		return name, err
	}
	return "", refuse("a publication would send the table for the state of %s to subscribers that lack it: name an unpublished schema with the option "+
		"StagingSchema, or run this on each subscriber, and then here as the job's user: %s", to.name, create)
}

package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// table is a relation in the catalog: a table, a view or a foreign table.
type table struct {
	oid    uint32
	name   string // with its schema, quoted
	schema string
	kind   string // relkind
}

// findTable resolves a name that is written as in SQL. The server parses it, so it never becomes part of a statement.
func findTable(ctx context.Context, s session, name string) (t table, err error) {
	err = s.QueryRow(ctx, `
		SELECT c.oid, format('%I.%I', nspname, relname), nspname::text, relkind::text
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = to_regclass($1)`, name).Scan(&t.oid, &t.name, &t.schema, &t.kind)
	if errors.Is(err, pgx.ErrNoRows) || code(err) == codeInvalidName || code(err) == codeSyntax {
		return t, refuse("there is no table %s; as in SQL, a name with capitals or punctuation needs double quotes", name)
	}
	return t, err
}

// members returns a query for the OIDs of the table, its partitions and its child tables.
func (t table) members() string {
	return fmt.Sprintf("WITH RECURSIVE tree (oid) AS (SELECT %d::oid UNION SELECT inhrelid FROM pg_inherits, tree WHERE inhparent = tree.oid) TABLE tree", t.oid)
}

// checkRight returns an error that names the first column for which the user lacks a privilege. The server's would name only the table.
func (t table) checkRight(ctx context.Context, s session, privilege string, columns []string) error {
	denied, err := list[string](ctx, s, `SELECT c FROM unnest($1::text[]) c WHERE NOT has_column_privilege($2::oid, c, $3)`, columns, t.oid, privilege)
	if err == nil && len(denied) > 0 {
		return refuse("permission denied: the user needs %s on column %q of %s", privilege, denied[0], t.name)
	}
	return err
}

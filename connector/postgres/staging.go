package postgres

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// staging is the table that holds a sink's rows until the job ends. It has the rows of all attempts, each with its
// attempt's tag. It is logged, because a crash of the server empties an unlogged table. Its comment says whether the rows are committed.
//
// The server's work is mostly for each row, so a row of a packed table holds many records, with an array for each column. That makes staging
// twice as cheap. There are no arrays of arrays, so records that have any take a row each.
type staging struct {
	oid    uint32
	name   string // with its schema, quoted
	packed bool
}

const (
	tagColumn   = "fletch_attempt"
	countColumn = "fletch_records" // only in a packed table
	committed   = "Fletch has committed these rows"

	// maxPackedColumns keeps a row within a page. It has a pointer of 18 bytes to each array.
	maxPackedColumns = 400
)

var errNoStaging = refuse("the job's staging table has been dropped")

// stagingName hashes the id, because the server truncates names to 63 bytes.
func stagingName(id string) string {
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("fletch_staging_%x", sum[:16])
}

// findStaging looks in all schemas, so that the table is found even if the target has been dropped or a privilege has changed.
func findStaging(ctx context.Context, tx session, id string) (s staging, err error) {
	err = tx.QueryRow(ctx, `
		SELECT c.oid, format('%I.%I', nspname, relname), EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = $2)
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE relname = $1 AND pg_get_userbyid(relowner) = current_user`, stagingName(id), countColumn).Scan(&s.oid, &s.name, &s.packed)
	if errors.Is(err, pgx.ErrNoRows) {
		return s, errNoStaging
	}
	return s, err
}

// lockName makes those who create or drop a staging table take turns. IF NOT EXISTS does not see a table that is being created.
func lockName(ctx context.Context, tx session, id string) error {
	_, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock(hashtextextended($1, 0))", stagingName(id))
	return err
}

// createStaging creates the table unless it exists.
func createStaging(ctx context.Context, tx session, id string, to *target) (staging, error) {
	if err := lockName(ctx, tx, id); err != nil {
		return staging{}, err
	}
	if s, err := findStaging(ctx, tx, id); !errors.Is(err, errNoStaging) {
		return s, err
	}
	schemas, err := list[string](ctx, tx, `
		SELECT name FROM unnest($1::text || current_schemas(false)::text[]) WITH ORDINALITY AS s (name, i)
		WHERE has_schema_privilege(name, 'CREATE') ORDER BY i`, to.schema)
	if err != nil {
		return staging{}, err
	}
	if len(schemas) == 0 {
		return staging{}, refuse("permission denied: to stage rows, the user needs CREATE on the schema %q, or on one in the URL's search_path", to.schema)
	}
	statements, err := defineStaging(ctx, tx, quote(schemas[0])+"."+stagingName(id), to)
	if err != nil {
		return staging{}, err
	}
	if _, err := tx.Exec(ctx, statements); err != nil {
		return staging{}, err
	}
	return findStaging(ctx, tx, id)
}

// defineStaging returns the statements that create the table. Its columns have the target's types, so that a value that does not fit fails its task.
func defineStaging(ctx context.Context, tx session, name string, to *target) (string, error) {
	columns, err := list[string](ctx, tx, `
		SELECT format('%I %s', attname, coalesce(nullif(text_type, ''), format_type(atttypid, atttypmod)))
		FROM unnest($2::text[], $3::text[]) WITH ORDINALITY AS c (name, text_type, i) JOIN pg_attribute ON attrelid = $1 AND attname = name ORDER BY i`,
		to.oid, namesOf(to.columns), each(to.columns, func(c column) string { return c.typ.textType() }))
	if err != nil {
		return "", err
	}
	create := "CREATE TABLE " + name + " (" + tagColumn + " bigint, "
	const options = ") WITH (autovacuum_enabled = false, toast.autovacuum_enabled = false)"
	if len(columns) > maxPackedColumns || slices.ContainsFunc(to.columns, func(c column) bool { return c.typ.element != nil }) {
		return create + strings.Join(columns, ", ") + options, nil
	}
	uncompressed := commas(to.columns, func(c column) string { return "ALTER " + quote(c.name) + " SET STORAGE EXTERNAL" })
	return create + countColumn + " integer, " + strings.Join(columns, "[], ") + "[]" + options + "; ALTER TABLE " + name + " " + uncompressed, nil
}

// bind returns the columns of the fields, with the types of single values.
func (s staging) bind(ctx context.Context, tx session, fields []field) ([]column, error) {
	h, err := describe(ctx, tx, s.name)
	if err != nil {
		return nil, err
	}
	if s.packed {
		elements, err := list[uint32](ctx, tx, `
			SELECT typelem FROM unnest($1::oid[]) WITH ORDINALITY AS c (oid, i) JOIN pg_type USING (oid) ORDER BY i`,
			each(h.types, func(t typeID) uint32 { return t.oid }))
		if err != nil {
			return nil, err
		}
		for i, oid := range elements {
			h.types[i].oid = oid
		}
	}
	return h.bind(ctx, tx, fields, writing)
}

// winners returns the clauses that select the rows whose tags are in the parameter $1.
func (s staging) winners() string {
	return " FROM " + s.name + " WHERE " + tagColumn + " = ANY ($1::bigint[])"
}

// dropStaging drops the table if it exists. It first ends the job's own sessions that still write or commit: they belong to processes that
// were cut off, and may keep their locks for ever.
func dropStaging(ctx context.Context, tx session, id string) error {
	if err := lockName(ctx, tx, id); err != nil {
		return err
	}
	s, err := findStaging(ctx, tx, id)
	if errors.Is(err, errNoStaging) {
		return nil
	} else if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, `
		SELECT pg_terminate_backend(pid) FROM pg_locks l JOIN pg_stat_activity USING (pid)
		WHERE relation = $1 AND l.database = datid AND datname = current_database() AND usename = current_user
			AND mode IN ('RowExclusiveLock', 'ShareUpdateExclusiveLock') AND application_name = current_setting('application_name')`, s.oid)
	if err == nil {
		_, err = tx.Exec(ctx, "DROP TABLE "+s.name)
	}
	return err
}

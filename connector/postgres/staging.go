package postgres

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"fletch/connector"
)

// staging is the table that holds a sink's rows until the job ends. It has the rows of all attempts, each with its
// attempt's tag. Its comment says whether the rows are committed, and has the job's lease.
//
// It is unlogged only if logical replication could send it, because a crash of the server or a failover empties an unlogged table. The
// commit notices that, since it counts the rows. The comment is in the catalog, so it survives.
//
// The server's work is mostly for each row, so a row of a packed table holds many records, with an array for each column. That makes staging
// twice as cheap. There are no arrays of arrays, so records that have any take a row each.
type staging struct {
	oid    uint32
	name   string // with its schema, quoted
	packed bool
}

const (
	stagingPrefix = "fletch_staging_"
	tagColumn     = "fletch_attempt"
	countColumn   = "fletch_records" // only in a packed table

	// maxPackedColumns keeps a row within a page. It has a pointer of 18 bytes to each array.
	maxPackedColumns = 400

	// isPublished is a condition in SQL: a publication includes the table whose name is $1.
	isPublished = "EXISTS (SELECT FROM pg_publication_tables WHERE format('%I.%I', schemaname, tablename) = $1)"
)

var errNoStaging = refuse("%w: the job's staging table has been dropped", connector.ErrNotStaged)

// stagingName hashes the id, because the server truncates names to 63 bytes.
func stagingName(id string) string {
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("%s%x", stagingPrefix, sum[:16])
}

// findStaging looks in all schemas, so that the table is found even if the target has been dropped or a privilege has changed.
func findStaging(ctx context.Context, tx session, id string) (staging, error) {
	return findStagingNamed(ctx, tx, stagingName(id))
}

func findStagingNamed(ctx context.Context, tx session, name string) (s staging, err error) {
	err = tx.QueryRow(ctx, `
		SELECT c.oid, format('%I.%I', nspname, relname), EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = $2)
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE relname = $1 AND pg_get_userbyid(relowner) = current_user`, name, countColumn).Scan(&s.oid, &s.name, &s.packed)
	if errors.Is(err, pgx.ErrNoRows) {
		return s, errNoStaging
	}
	return s, err
}

// lockName makes transactions take turns at something that may not exist yet. IF NOT EXISTS does not see a table that is being created.
func lockName(ctx context.Context, tx session, name string) error {
	_, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock(hashtextextended($1, 0))", name)
	return err
}

// lockStaging is findStagingNamed for a transaction that may create or drop the table.
func lockStaging(ctx context.Context, tx session, name string) (staging, error) {
	if err := lockName(ctx, tx, name); err != nil {
		return staging{}, err
	}
	return findStagingNamed(ctx, tx, name)
}

// createStaging creates the table unless it exists. Its schema is that of the option StagingSchema, which may be empty.
func createStaging(ctx context.Context, tx session, id, schema string, to *target) (staging, error) {
	if s, err := lockStaging(ctx, tx, stagingName(id)); !errors.Is(err, errNoStaging) {
		return s, err
	}
	place, err := chooseSchema(ctx, tx, schema, to.table)
	if err != nil {
		return staging{}, err
	}
	if _, err := tx.Exec(ctx, defineStaging(quote(place)+"."+stagingName(id), to)); err != nil {
		return staging{}, err
	}
	s, err := findStaging(ctx, tx, id)
	if err == nil {
		err = s.makePrivate(ctx, tx)
	}
	if err == nil {
		err = s.avoidReplication(ctx, tx, schema != "")
	}
	if err == nil {
		err = s.extend(ctx, tx, firstExpiry, connector.Lease{})
	}
	return s, err
}

func chooseSchema(ctx context.Context, tx session, given string, to table) (string, error) {
	const allowed = "has_schema_privilege(name, 'CREATE') AND has_schema_privilege(name, 'USAGE')"
	if given != "" {
		schemas, err := list[string](ctx, tx, "SELECT name::text FROM pg_namespace n (oid, name) WHERE CASE WHEN oid = to_regnamespace($1) THEN "+allowed+" END", given)
		if len(schemas) > 0 {
			return schemas[0], nil
		}
		return "", cmp.Or(err, refuse("StagingSchema: the schema %s does not exist, or the user lacks CREATE or USAGE on it", given))
	}
	schemas, err := list[string](ctx, tx, `
		SELECT name FROM unnest($1::text || current_schemas(false)::text[]) WITH ORDINALITY AS s (name, i) WHERE `+allowed+` ORDER BY i`, to.schema)
	if len(schemas) > 0 {
		return schemas[0], nil
	}
	return "", cmp.Or(err, refuse("permission denied: to stage rows, the user needs CREATE on the schema %q, or on one that the option StagingSchema names", to.schema))
}

// defineStaging returns the statements that create the table.
func defineStaging(name string, to *target) string {
	columns := each(to.columns, func(c column) string { return quote(c.name) + " " + c.typ.stagedType() })
	create := "CREATE TABLE " + name + " (" + tagColumn + " bigint, "
	const options = ") WITH (autovacuum_enabled = false, toast.autovacuum_enabled = false)"
	if len(columns) > maxPackedColumns || slices.ContainsFunc(to.columns, func(c column) bool { return c.typ.element != nil }) {
		return create + strings.Join(columns, ", ") + options
	}
	uncompressed := commas(to.columns, func(c column) string { return "ALTER " + quote(c.name) + " SET STORAGE EXTERNAL" })
	return create + countColumn + " integer, " + strings.Join(columns, "[], ") + "[]" + options + "; ALTER TABLE " + name + " " + uncompressed
}

// makePrivate revokes what default privileges have granted. Row-level security without a policy also keeps out the members of
// pg_read_all_data, and roles that get privileges on all tables of the schema later. It does not apply to the owner.
func (s staging) makePrivate(ctx context.Context, tx session) error {
	roles, err := list[string](ctx, tx, `
		SELECT DISTINCT grantee::regrole::text FROM pg_class, aclexplode(relacl) WHERE oid = $1 AND grantee NOT IN (0, relowner)`, s.oid)
	if err == nil {
		_, err = tx.Exec(ctx, "REVOKE ALL ON "+s.name+" FROM "+strings.Join(append(roles, "PUBLIC"), ", ")+"; ALTER TABLE "+s.name+" ENABLE ROW LEVEL SECURITY")
	}
	return err
}

// avoidReplication makes the empty table unlogged if a publication includes it: a subscriber would stop at its first row. Unless the user
// has chosen the schema, any logical slot is a reason too. Its plugin may ignore publications, or its publication may grow during the job.
func (s staging) avoidReplication(ctx context.Context, tx session, chosen bool) error {
	var exposed bool
	err := tx.QueryRow(ctx, "SELECT NOT $2 AND EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database()) OR "+isPublished,
		s.name, chosen).Scan(&exposed)
	if err == nil && exposed {
		_, err = tx.Exec(ctx, "ALTER TABLE "+s.name+" SET UNLOGGED")
	}
	return err
}

// checkTypes fails if the target's columns no longer have the types that the table was created for. COPY might misread their bytes.
func (s staging) checkTypes(ctx context.Context, tx session, columns []column) error {
	changed, err := list[string](ctx, tx, `
		SELECT name FROM unnest($2::text[], $3::text[]) AS c (name, type)
		WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = $1 AND attname = name AND atttypid = to_regtype(type || CASE WHEN $4 THEN '[]' ELSE '' END))`,
		s.oid, namesOf(columns), each(columns, func(c column) string { return c.typ.stagedType() }), s.packed)
	if err == nil && len(changed) > 0 {
		return refuse("column %q has been altered since the job began: run the job again", changed[0])
	}
	return err
}

// value returns the expression for a column's values in a select list. It yields one for each record.
func (s staging) value(c column) string {
	if s.packed {
		return "unnest(" + quote(c.name) + ")"
	}
	return quote(c.name)
}

// records returns a query with a row for each record whose tag is in the parameter $1.
func (s staging) records(columns []column) string {
	return "SELECT " + commas(columns, func(c column) string { return s.value(c) + " AS " + quote(c.name) }) + s.winners()
}

// winners returns the clauses that select the rows whose tags are in the parameter $1.
func (s staging) winners() string {
	return " FROM " + s.name + " WHERE " + tagColumn + " = ANY ($1::bigint[])"
}

// dropStaging drops the table if it exists.
func dropStaging(ctx context.Context, tx session, id string) error {
	s, err := lockStaging(ctx, tx, stagingName(id))
	if errors.Is(err, errNoStaging) {
		return nil
	} else if err != nil {
		return err
	}
	return s.drop(ctx, tx)
}

// drop first ends the job's own sessions that still write or commit: they belong to processes that were cut off, and may keep their locks
// for ever.
func (s staging) drop(ctx context.Context, tx session) error {
	_, err := tx.Exec(ctx, `
		SELECT pg_terminate_backend(pid) FROM pg_locks l JOIN pg_stat_activity USING (pid)
		WHERE relation = $1 AND l.database = datid AND datname = current_database() AND usename = current_user AND pid <> pg_backend_pid()
			AND mode IN ('RowExclusiveLock', 'ShareUpdateExclusiveLock') AND application_name = current_setting('application_name')`, s.oid)
	if err == nil {
		_, err = tx.Exec(ctx, "DROP TABLE "+s.name)
	}
	return err
}

package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"fletch/connector"
)

// ofRecords has the classes and codes of the errors that one record can cause: bad data, constraints, policies, limits and triggers.
var ofRecords = []string{codeCardinality, classData, "23", codeNoPrivilege, "54", "P0"}

// nameCulprit adds the failing record to the error of a commit. The server shows a key or a row only for some constraints, and only to a
// user who may read the table. If the search fails, the error stays as it is.
func (s *sink) nameCulprit(
	ctx context.Context, id string, receipts []receipt, c connector.Change, failure error,
) error {
	server, ok := errors.AsType[*pgconn.PgError](failure)
	if !ok || !slices.ContainsFunc(ofRecords, func(prefix string) bool { return strings.HasPrefix(server.Code, prefix) }) ||
		server.Code == codeForeignKey || strings.HasPrefix(server.Code, "23") && strings.Contains(server.Detail, "(") {
		return failure
	}
	// The lock timeout is short because other sessions queue behind a waiting lock. The two scans of the records must have one order.
	tx, err := begin(ctx, s.url, 0, `BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE; `+s.limitIdling(0)+`;
		SET LOCAL lock_timeout = '1s'; SET LOCAL synchronize_seqscans = off; SET LOCAL max_parallel_workers_per_gather = 0`)
	if err != nil {
		return failure
	}
	defer tx.close() // which rolls back
	record, err := s.findCulprit(ctx, tx, id, receipts, c, server.Code)
	if err != nil || record == "" {
		return failure
	}
	return fmt.Errorf("at the record %s: %w", record, failure)
}

// findCulprit repeats the statements of the commit, and returns the record at which they fail with a code, if there is one. A sequence
// counts the records, because a rollback does not reset it.
func (s *sink) findCulprit(
	ctx context.Context, tx session, id string, receipts []receipt, c connector.Change, failure string,
) (string, error) {
	from, err := findStaging(ctx, tx, id)
	if err != nil {
		return "", err
	}
	to, err := s.findTargetOf(ctx, tx, c.Run, c.Redo)
	if err != nil {
		return "", err
	}
	var tags []int64
	var total, position int64
	for _, r := range receipts {
		tags, total = append(tags, r.Tag), total+r.Rows
	}
	if err := to.remove(ctx, tx, winners{from, tags, total}); err != nil {
		return "", err
	}
	if to.newer != nil {
		if err := tx.QueryRow(ctx, "SELECT count(*) FROM ("+to.records(from)+") AS r", tags).Scan(&total); err != nil {
			return "", err
		}
	}
	counter := from.name + "_counter"
	if _, err := tx.Exec(ctx, "CREATE SEQUENCE "+counter+" CACHE 1000000; SAVEPOINT counting"); err != nil {
		return "", err
	}
	// One more row is counted but not inserted, so that a trigger after the statement does not blame the last record.
	counted := fmt.Sprintf(" FROM (%s UNION ALL SELECT %s OFFSET 0) AS r WHERE nextval($2::text::regclass) <= $3",
		to.records(from), commas(to.columns, func(column) string { return "NULL" }))
	if _, err := tx.Exec(ctx, to.insertFrom(func(c column) string { return quote(c.name) }, counted), tags, counter, total); code(err) != failure {
		return "", err
	}
	if _, err := tx.Exec(ctx, "ROLLBACK TO counting"); err != nil {
		return "", err
	}
	if err := tx.QueryRow(ctx, "SELECT currval($1::text::regclass)", counter).Scan(&position); err != nil {
		return "", err
	}
	return to.showRecord(ctx, tx, from, tags, fmt.Sprint("OFFSET ", position-1))
}

// showRecord returns the first staged record that a clause selects, with its key first, or "" if there is none.
func (t *target) showRecord(ctx context.Context, tx session, from staging, tags []int64, clause string) (string, error) {
	names := namesOf(t.columns)
	if t.keys != nil {
		names = slices.Concat(t.keys, t.updated)
	}
	shortened := commas(names, func(name string) string { return "coalesce(left(" + quote(name) + "::text, 64), 'null')" })
	var values []string
	err := tx.QueryRow(ctx, "SELECT ARRAY["+shortened+"] FROM ("+t.records(from)+") AS r "+clause+" LIMIT 1", tags).Scan(&values)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", nil
	}
	return fmt.Sprintf("(%.300s)=(%.600s)", strings.Join(names, ", "), strings.Join(values, ", ")), err
}

// checkIntervals fails if the precision or the fields of a column would change an interval. Only the server knows all ways to write one.
func (t *target) checkIntervals(ctx context.Context, tx session, from staging, tags []int64) error {
	for _, c := range t.columns {
		value := c.typ
		if value.element != nil {
			value = value.element
		}
		if value.oid != pgtype.IntervalOID || value.modifier < 0 {
			continue
		}
		var declared string
		if err := tx.QueryRow(ctx, "SELECT format_type($1, $2)", value.oid, value.modifier).Scan(&declared); err != nil {
			return err
		}
		if value != c.typ {
			declared += "[]"
		}
		exact := quote(c.name) + "::" + c.typ.name
		if record, err := t.showRecord(ctx, tx, from, tags, "WHERE "+exact+" <> "+exact+"::"+declared); err != nil {
			return err
		} else if record != "" {
			return refuse("at the record %s: column %q: the value is more precise than %s: round it", record, c.name, declared)
		}
	}
	return nil
}

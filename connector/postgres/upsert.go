package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// In the statements of an upsert, "stored" is a row of the table, and "excluded" the record with its key.

// onConflict returns the clause that makes an INSERT an upsert.
func (t *target) onConflict() string {
	clause := " ON CONFLICT (" + commas(t.keys, quote) + ") DO "
	if len(t.updated) == 0 {
		return clause + "NOTHING"
	}
	assign := func(name string) string { return quote(name) + " = excluded." + quote(name) }
	clause += "UPDATE SET " + commas(t.updated, assign)
	if t.runColumn != "" {
		clause += fmt.Sprintf(", %[1]s = CASE WHEN %[2]s THEN stored.%[1]s ELSE %[3]s END",
			quote(t.runColumn), t.isRedone(), stamp{run: t.run, shared: true}.sql())
	}
	return clause + " WHERE " + t.wins()
}

// isRedone returns a condition in SQL: the row is of the run that the commit redoes.
func (t *target) isRedone() string {
	if t.redo == nil {
		return "false"
	}
	return t.writtenBy(t.run)
}

// wins returns a condition in SQL: the record replaces the row. A redo decides as if it had come before the later runs.
func (t *target) wins() string {
	switch {
	case len(t.updated) == 0:
		return "false"
	case t.redo == nil && t.newer == nil:
		return "true"
	case t.redo == nil:
		return t.newer.exceeds("excluded", "stored")
	case t.newer == nil:
		return "NOT " + t.writtenBy(t.redo.Later...)
	}
	return fmt.Sprintf("(%s OR %s OR %s AND NOT %s)",
		t.isRedone(), t.newer.exceeds("excluded", "stored"), t.writtenBy(t.redo.Later...), t.isOlder())
}

// isOlder returns a condition in SQL: the record has a lower version than the row.
func (t *target) isOlder() string {
	if t.newer == nil {
		return "false"
	}
	return t.newer.exceeds("stored", "excluded")
}

func (t *target) sameKey() string {
	equal := func(key string) string { return "stored." + quote(key) + " = excluded." + quote(key) }
	return strings.Join(each(t.keys, equal), " AND ")
}

// hasNullKey returns a condition in SQL. Such a key equals no other.
func (t *target) hasNullKey() string { return "num_nulls(" + commas(t.keys, quote) + ") > 0" }

// excluded returns an item of a FROM clause with the keys and versions of the records. It takes the tags as $1.
func (t *target) excluded(from staging) string {
	narrow := *t
	narrow.columns = slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool {
		return !slices.Contains(t.keys, c.name) && (t.newer == nil || c.name != t.newer.name)
	})
	typed := commas(narrow.columns, func(c column) string { return c.cast(quote(c.name)) + " AS " + quote(c.name) })
	query := typed + " FROM (" + narrow.records(from) + ") AS r"
	if len(t.updated) == 0 { // such records may repeat a key
		query = fmt.Sprintf("DISTINCT %[1]s WHERE NOT %[2]s UNION ALL SELECT %[1]s WHERE %[2]s", query, t.hasNullKey())
	}
	return "(SELECT " + query + ") AS excluded"
}

// match counts the records that meet rows with one stamp, and have the same outcome.
type match struct {
	Stamp   string
	IsNew   bool // the table lacks their keys
	Redone  bool
	Wins    bool
	Older   bool
	Records int64
}

// match compares the records with the table's rows. RETURNING would not show the stamps that they overwrite.
func (t *target) match(ctx context.Context, tx session, of winners) ([]match, error) {
	query := fmt.Sprintf(`
		SELECT %s, num_nulls(stored.%s) = 1, %s, %s, %s, count(*)
		FROM %s LEFT JOIN %s AS stored ON %s GROUP BY 1, 2, 3, 4, 5`,
		t.storedStamp(), quote(t.keys[0]), t.isRedone(), t.wins(), t.isOlder(),
		t.excluded(of.staging), t.name, t.sameKey())
	return structs[match](ctx, tx, query, of.tags)
}

// account notes how the upsert will change the tally, and marks the rows against which its records lose.
func (t *target) account(ctx context.Context, tx session, of winners) error {
	matches, err := t.match(ctx, tx, of)
	if err != nil {
		return err
	}
	t.changes.add(t.run, counts{Records: of.count})
	anyLoses := false
	for _, m := range matches {
		switch was := parseStamp(m.Stamp); {
		case m.IsNew:
			t.changes.addRows(stamp{run: t.run}, m.Records)
		case m.Redone: // they keep their stamp
		case m.Wins && t.run == "": // their stamp becomes NULL, so they count as deleted, and no redo overwrites them
		case m.Wins:
			t.changes.addRows(was, -m.Records)
			t.changes.addRows(stamp{run: t.run, shared: true}, m.Records)
		case !was.shared:
			t.changes.addRows(was, -m.Records)
			t.changes.addRows(stamp{run: was.run, shared: true}, m.Records)
			anyLoses = true
		}
	}
	if !anyLoses {
		return nil
	}
	_, err = tx.Exec(ctx, fmt.Sprintf(`
		UPDATE %[1]s AS stored SET %[2]s = %[3]s || $2::text FROM %[4]s
		WHERE %[5]s AND NOT (%[6]s OR %[7]s OR %[3]s LIKE '%%' || $2)`,
		t.name, quote(t.runColumn), t.storedStamp(), t.excluded(of.staging), t.sameKey(), t.isRedone(), t.wins()),
		of.tags, sharedSuffix)
	return err
}

// checkKeys fails if two records of an upsert have one key, and nothing chooses between them.
func (t *target) checkKeys(ctx context.Context, tx session, of winners) error {
	if len(t.updated) == 0 || t.newer != nil {
		return nil
	}
	query := fmt.Sprintf("SELECT ROW(%[1]s)::text FROM %[2]s WHERE NOT %[3]s GROUP BY %[1]s HAVING count(*) > 1 LIMIT 1",
		commas(t.keys, quote), t.excluded(of.staging), t.hasNullKey())
	repeated, err := list[string](ctx, tx, query, of.tags)
	if err == nil && len(repeated) > 0 {
		return refuse("several records have the same key %q, such as %.200s: %s", t.keys, repeated[0], keepOne)
	}
	return err
}

const keepOne = "keep one of them, for example with postgres.KeepNewer or engine.DistinctBy"

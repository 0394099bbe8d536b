package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// newer is the column of the option KeepNewer.
type newer struct {
	column
	collate string // the column's collation as a clause, because staged values have the default one; empty for most types
}

func (t *target) findNewer(ctx context.Context, tx session, name string) (*newer, error) {
	c, err := find(t.columns, name)
	if err != nil {
		return nil, fmt.Errorf("the record needs a field for the column of KeepNewer: %w", err)
	}
	n := &newer{column: c}
	if slices.Contains(t.keys, n.name) {
		return nil, refuse("column %q of KeepNewer is part of the key: name one that tells the versions of a row apart", n.name)
	}
	err = tx.QueryRow(ctx, `
		SELECT coalesce(min(format(' COLLATE %s.%I', collnamespace::regnamespace, collname)), '')
		FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation WHERE attrelid = $1 AND attname = $2`, t.oid, n.name).Scan(&n.collate)
	return n, err
}

// newest selects the newest record of each key from a query. Their text decides a tie, so the winner does not depend on their order. Records
// whose key has a NULL all stay, as they conflict with no other.
func (t *target) newest(records string) string {
	keys := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return !slices.Contains(t.keys, c.name) })
	typed := func(c column) string { return c.cast(quote(c.name)) }
	return fmt.Sprintf(`SELECT %s FROM (
		SELECT *, row_number() OVER (PARTITION BY %s ORDER BY %s DESC NULLS LAST, ROW(%s)::text COLLATE "C" DESC) AS fletch_rank FROM (%s) AS r
	) AS r WHERE fletch_rank = 1 OR %s IS NULL`,
		commas(namesOf(t.columns), quote), commas(keys, typed), typed(t.newer.column)+t.newer.collate, commas(namesOf(t.columns), quote), records,
		strings.Join(each(t.keys, quote), " IS NULL OR "))
}

// exceeds returns a condition in SQL, which is never NULL: row a is newer than row b. Unlike IS NULL, num_nulls does
// not look into a composite value.
func (n *newer) exceeds(a, b string) string {
	a, b = a+"."+quote(n.name), b+"."+quote(n.name)
	return fmt.Sprintf("coalesce(%[1]s > %[2]s, num_nulls(%[2]s) > num_nulls(%[1]s))", a, b)
}

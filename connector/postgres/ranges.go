package postgres

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"sort"
	"strings"
)

const (
	// A table has a range of pages for each connection, or more, if these sizes allow it.
	minRangeBytes = 1 << 20
	maxRangeBytes = 128 << 20
	// Without an index, each range of a column costs a scan of all rows, so these are larger.
	maxColumnRangeBytes = 1 << 30
	maxRanges           = 4096
	sampleRows          = 100_000
)

// divide returns conditions of which each row meets exactly one.
func (s *source) divide(ctx context.Context, holder session, sel *selection) (ranges []string, err error) {
	var l layout
	if s.query == "" {
		if l, err = sel.table.layout(ctx, holder); err != nil {
			return nil, err
		}
	}
	if s.splitBy != "" && !s.repeatable {
		if err := sel.checkRepeatable(ctx, holder); err != nil {
			return nil, err
		}
	}
	if s.splitBy == "" {
		ranges = l.ranges(s.connections)
	} else if ranges, err = sel.columnRanges(ctx, holder, s.splitBy, s.connections); err != nil {
		return nil, err
	}
	if l.members != "" {
		// No lock of a reader keeps a partition from being attached, and the server plans with the latest catalog. A query sees the snapshot's.
		ranges = each(ranges, func(r string) string { return "(" + r + ") AND tableoid IN (" + l.members + ")" })
	}
	return ranges, nil
}

// layout says how a table is stored.
type layout struct {
	pages     []int64 // of the table, and of each partition or child table; nil if ranges of pages can't be read
	pageBytes int64
	members   string // a query for the OIDs of these tables; empty if the table stands alone
}

func (t table) layout(ctx context.Context, holder session) (l layout, err error) {
	members := t.members()
	var stored, readable bool // a privilege on some columns does not include ctid and tableoid
	err = holder.QueryRow(ctx, `
		SELECT array_agg(pg_relation_size(oid) / current_setting('block_size')::bigint), current_setting('block_size')::bigint,
			bool_and(relkind IN ('r', 'm', 'p')), has_table_privilege($1::oid, 'SELECT')
		FROM pg_class WHERE oid IN (`+members+`)`, t.oid).Scan(&l.pages, &l.pageBytes, &stored, &readable)
	if readable && (t.kind == "p" || len(l.pages) > 1) {
		l.members = members
	}
	if !stored || !readable || holder.version() < 14 { // older servers would scan the whole table for each range
		l.pages = nil
	}
	return l, err
}

// ranges divides a table by the physical position of its rows. A range covers the same pages of each partition or child table, so that
// all statements name the parent, whose privileges and policies apply.
func (l layout) ranges(connections int) []string {
	before := func(page int64) (pages int64) {
		for _, size := range l.pages {
			pages += min(size, page)
		}
		return pages
	}
	total := before(math.MaxInt64)
	n := min(max(min(int64(connections), total*l.pageBytes/minRangeBytes), 1+total*l.pageBytes/maxRangeBytes), maxRanges)
	var bounds []string
	for i := int64(1); i < n; i++ {
		page := sort.Search(int(total), func(page int) bool { return before(int64(page)) >= total*i/n })
		bounds = append(bounds, fmt.Sprintf("'(%d,0)'", page))
	}
	return between("ctid", bounds)
}

// unorderedLimit finds a LIMIT that takes whichever rows the server's parallel workers deliver first.
var unorderedLimit = regexp.MustCompile(`Limit\n\s*->  Gather\n`)

// checkRepeatable fails if the plan shows that each range may be cut from other rows.
func (sel *selection) checkRepeatable(ctx context.Context, holder session) error {
	// Since version 12, the server inlines a WITH query unless it has a volatile function.
	query := "EXPLAIN (COSTS OFF) WITH fletch_rows AS (" + sel.statement("true") + ") TABLE fletch_rows"
	lines, err := list[string](ctx, holder, query, sel.args...)
	plan := strings.Join(lines, "\n")
	derived := sel.table.oid == 0 || sel.table.kind == "v" // a stored row is in one range, whatever Where calls
	var cause string
	switch {
	case strings.Contains(plan, "Foreign Scan"):
		cause = "a foreign table, which is outside the snapshot"
	case derived && holder.version() >= 12 && strings.Contains(plan, "CTE Scan on fletch_rows"):
		cause = "a volatile function"
	case unorderedLimit.MatchString(plan):
		cause = "a LIMIT without ORDER BY"
	default:
		return err
	}
	return refuse("SplitBy could lose or repeat rows, because each range evaluates %s: leave out SplitBy, "+
		"or add the option postgres.Repeatable() if the rows are the same each time", cause)
}

// columnRanges divides rows at the quantiles of a sample. Equal values are in one range.
func (sel *selection) columnRanges(ctx context.Context, holder session, name string, connections int) ([]string, error) {
	by, err := find(sel.all, name)
	if err != nil {
		return nil, fmt.Errorf("SplitBy: %w", err)
	}
	column, n := quote(by.name), int(min(max(float64(connections), sel.bytes()/maxColumnRangeBytes), maxRanges))
	var bounds []string
	var nulls bool
	err = holder.QueryRow(ctx, fmt.Sprintf(`
		SELECT ARRAY(SELECT quote_literal(bound) FROM unnest(bounds) WITH ORDINALITY AS b (bound, i) WHERE bound IS NOT NULL ORDER BY i), nulls
		FROM (
			SELECT percentile_disc(ARRAY(SELECT i / %[2]d::float8 FROM generate_series(1, %[2]d - 1) i)) WITHIN GROUP (ORDER BY %[1]s), count(%[1]s) < count(*)
			%[3]s AND random() < %[4]g
		) AS sample (bounds, nulls)`, column, n, sel.from, sampleRows/max(sel.size.Rows, 1)), sel.args...).Scan(&bounds, &nulls)
	if err != nil {
		return nil, fmt.Errorf("split by column %s: %w", column, err)
	}
	ranges := between(column, bounds)
	switch {
	case len(ranges) == 1:
	case nulls:
		ranges = append(ranges, column+" IS NULL")
	default: // the sample may have missed a few
		ranges[0] += " OR " + column + " IS NULL"
	}
	return ranges, nil
}

// between returns the ranges of an expression between ascending literals. The first and the last one are open.
func between(expression string, bounds []string) []string {
	if bounds = slices.Compact(bounds); len(bounds) == 0 {
		return []string{"true"}
	}
	ranges := []string{expression + " < " + bounds[0]}
	for i, bound := range bounds {
		r := expression + " >= " + bound
		if i+1 < len(bounds) {
			r += " AND " + expression + " < " + bounds[i+1]
		}
		ranges = append(ranges, r)
	}
	return ranges
}

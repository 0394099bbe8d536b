package parquetio

import (
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
)

// statistics interprets what a file says about the values of one column, which is not in a list.
type statistics struct {
	*ordering
	node     *parquet.Node
	column   int // in table.columns, and so in Group.Columns
	trust    parquet.Trust
	reviewed bool
}

// extent is what is known of the values in some rows.
type extent struct {
	stored, keys *flat.Values // the least and the greatest value, apart from NaN; nil: unknown
	nulls        bool         // there may be rows without a value
	allNull      bool         // there are no other rows
}

// extentOf returns the extent of a row group.
func (s *statistics) extentOf(f *file, g *parquet.Group) extent {
	if c := s.node.Constant; c != nil {
		return s.extentWithin(tablescan.Bounds{Min: c.Value, Max: c.Value, NoNulls: c.Value != nil, AllNull: c.Value == nil})
	}
	if !s.reviewed {
		s.review(f.footer)
	}
	e, _ := s.extent(g.Columns[s.column].Stats, g.Rows)
	return e
}

// review decides which statistics of the column are used. One contradiction shows that the writer computes them incorrectly, so those of the
// other row groups are not used either, although they may look plausible.
func (s *statistics) review(f *parquet.Footer) {
	s.trust, s.reviewed = f.Trust(s.node), true
	for i := range f.Groups {
		g := &f.Groups[i]
		if _, ok := s.extent(g.Columns[s.column].Stats, g.Rows); g.Rows > 0 && (!ok || g.Columns[s.column].Values != g.Rows) {
			s.trust = parquet.Trust{}
			return
		}
	}
}

// extent returns what is known of the values in a number of rows. It returns false if the statistics contradict themselves, the number or the
// schema.
func (s *statistics) extent(stats parquet.Statistics, rows int64) (e extent, ok bool) {
	unknown := extent{nulls: s.node.MaxDef > 0}
	if !s.trust.Nulls {
		return unknown, true
	}
	bounded := stats.Min != nil && stats.Max != nil && !stats.AllNull // the bounds of a page of nulls are placeholders
	// Some writers do not count the rows in which a group around the column is null.
	nullGroups := int(s.node.MaxDef) > one(s.node.Repetition == parquet.Optional)
	e = extent{nulls: unknown.nulls && stats.Nulls != 0 || nullGroups, allNull: stats.Nulls == rows}
	if stats.Nulls > rows || stats.Nulls > 0 && s.node.MaxDef == 0 || e.allNull && bounded || stats.AllNull && !e.allNull {
		return unknown, false
	}
	if !bounded || !s.trust.Bounds || stats.Old && !s.trust.OldBounds {
		return e, true
	}
	stored := flat.NewValues(s.node.Width())
	if stored.Width > 0 && (len(stats.Min) != stored.Width || len(stats.Max) != stored.Width) {
		return unknown, false
	}
	stored.Add(stats.Min)
	stored.Add(stats.Max)
	keys := convertValues(s.keys, stored, nil)
	switch {
	case s.float && (s.isNaN(keyAt(keys, 0)) || s.isNaN(keyAt(keys, 1))): // NaN may have displaced the other bound, too
		return e, true
	case keys.Width == 0 && textAt(keys, 0) > textAt(keys, 1), keys.Width > 0 && keyAt(keys, 0) > keyAt(keys, 1):
		return unknown, false
	case s.node.Calendar != nil && s.node.Rebases(keyAt(keys, 0)):
		return e, true
	}
	e.stored, e.keys = stored, keys
	return e, true
}

package parquetio

import (
	"math"

	"fletch/engine/plan/where"
	"fletch/format/internal/parquet"
)

// statistics interprets what a file says about the values of one column, which is not in a list.
type statistics struct {
	node  *parquet.Node
	trust parquet.Trust
	codec conversion                                 // of a bound, for value; the same as of the rows
	value func(v *parquet.Values, i int) where.Value // nil: the values can't be compared
}

// review decides which statistics of the column are used. One contradiction shows that the writer computes them incorrectly, so those of the
// other row groups are not used either, although they may look plausible. column is an index in Group.Columns.
func (s *statistics) review(f *parquet.Footer, column int) {
	if s.value == nil {
		return
	}
	s.trust = f.Trust(s.node)
	for i := range f.Groups {
		g := &f.Groups[i]
		if _, ok := s.rangeOf(g.Columns[column].Stats, g.Rows); g.Rows > 0 && (!ok || g.Columns[column].Values != g.Rows) {
			s.trust = parquet.Trust{}
			return
		}
	}
}

// rangeOf returns what is known of the values in a number of rows. It returns false if the statistics contradict themselves, the number or the
// schema.
func (s *statistics) rangeOf(stats parquet.Statistics, rows int64) (r where.Range, ok bool) {
	unknown := where.Range{Nulls: true}
	if !s.trust.Nulls {
		return unknown, true
	}
	bounded := stats.Min != nil && stats.Max != nil && !stats.AllNull // the bounds of a page of nulls are placeholders
	r = where.Range{Nulls: stats.Nulls != 0, AllNull: stats.Nulls == rows}
	if stats.Nulls > rows || stats.Nulls > 0 && s.node.MaxDef == 0 || r.AllNull && bounded || stats.AllNull && !r.AllNull {
		return unknown, false
	}
	if !bounded || !s.trust.Bounds || stats.Old && !s.trust.OldBounds {
		return r, true
	}
	if width := s.node.Width(); width > 0 && (len(stats.Min) != width || len(stats.Max) != width) {
		return unknown, false
	}
	least, most := s.bound(stats.Min), s.bound(stats.Max)
	if math.IsNaN(least.Float) || math.IsNaN(most.Float) { // NaN may have displaced the other bound, too
		return r, true
	}
	if least.Compare(most) > 0 {
		return unknown, false
	}
	r.Min, r.Max = least, most
	return r, true
}

// bound decodes a bound.
func (s *statistics) bound(stored []byte) where.Value {
	v := parquet.NewValues(s.node.Width())
	if v.Width == 0 {
		v.Append(stored)
	} else {
		v.Fixed = append(make([]byte, 0, 8), stored...) // aligned
	}
	if s.codec.convert != nil {
		converted := parquet.NewValues(s.codec.width)
		s.codec.convert(converted, v, func(int, string) {})
		v = converted
	}
	return s.value(v, 0)
}

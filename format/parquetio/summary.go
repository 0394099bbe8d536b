package parquetio

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/parquet"
)

// boundsOf returns the least and the greatest value of each column of the records, for exec.Pushdown.Summarized. It returns nil unless the
// statistics of a row group can be trusted, and show that all its rows fit the records.
func (s *scan) boundsOf(g *parquet.Group) []*columnBatch {
	if len(s.table.fields) == 0 { // the only column is there to confirm the number of rows
		if n := s.table.columns[0].node; hasPages(n) && (n.MaxRep > 0 || g.Columns[0].Values != g.Rows) {
			return nil
		}
		return []*columnBatch{}
	}
	bounds := make([]*columnBatch, s.table.needed)
	for i, f := range s.table.fields {
		if !s.table.keepsOrder(f) {
			return nil
		}
		if i == len(s.fieldStats) {
			s.fieldStats = append(s.fieldStats, &statistics{ordering: orderingOf(f.node, f.Type.ID(), false), node: f.node, column: f.of})
		}
		e, stats := s.fieldStats[i].extentOf(s.file, g), &g.Columns[f.of].Stats
		fit := e.stored != nil && (!e.nulls || f.Nullable && stats.Nulls >= 0) && (!stats.Loose || f.Type.ID() == arrow.STRING)
		if fit {
			values := convertValues(s.table.columns[f.of].codec, e.stored, func(int, string) { fit = false })
			bounds[f.of] = &columnBatch{Values: values, rows: 2, entries: 2}
		}
		if !fit {
			return nil
		}
	}
	return bounds
}

// summary returns the two rows that stand for the current row group.
func (r *reader) summary() (arrow.Record, error) {
	g := r.groups[0]
	r.pushdown.Summarized(g.runs[0].to - g.runs[0].from - 2)
	r.runs, r.last = nil, batchPlace{path: r.file.in.Path, row: g.first + g.runs[0].from, kept: []uint32{0, 1}}
	return r.assemble(g.bounds, 2)
}

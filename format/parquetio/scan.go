package parquetio

import (
	"errors"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/format/internal/dirs"
	"fletch/format/internal/input"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/plan"
)

// scan is an open file, in which the columns of the records and of the conditions were found.
type scan struct {
	file       *file
	schema     *arrow.Schema // of the records' columns, those that the file has
	dirColumns *dirs.Columns // the others; nil if there are none
	table      *table
	filter     *combination      // of all conditions and restrictions
	deleted    tablescan.Deleted // may be nil
	pushdown   *exec.Pushdown
	cutoff     *cutoff       // a part of filter; may be nil
	fieldStats []*statistics // of the first fields, for boundsOf

	next    int              // the first row group that is not planned
	first   int64            // its first row in the file
	indexed int              // the first row group whose indexes are not prefetched
	indexes input.Prefetcher // of the row groups from next to indexed
}

// openScan opens a file. The columns of a file without rows do not matter.
func (r *reader) openScan(in plan.FileRange) (s *scan, err error) {
	s = &scan{pushdown: &r.pushdown}
	if r.deletedIn != nil {
		s.deleted = r.deletedIn(in)
	}
	var mismatch error
	s.file, err = openFile(r.taskEnv, in, func(f *parquet.Footer) (want []int) {
		if mismatch = s.match(r, f, in); mismatch != nil {
			return nil
		}
		for _, c := range s.table.columns {
			want = append(want, chunkOf(c.node))
		}
		return want
	})
	switch {
	case err != nil:
		return nil, err
	case !slices.ContainsFunc(s.file.footer.Groups, func(g parquet.Group) bool { return g.Rows > 0 }):
		s.next = len(s.file.footer.Groups)
	case mismatch != nil:
		return nil, errors.Join(s.file.wrong(mismatch), s.file.wrong(s.file.close()))
	case s.cutoff != nil && r.pushdown.Top > 0:
		s.cutoff.seed(s, int64(r.pushdown.Top))
	}
	return s, nil
}

// match finds the columns of the records and of the conditions in a file, or in the names of its directories.
func (s *scan) match(r *reader, f *parquet.Footer, in plan.FileRange) (err error) {
	path := in.Path
	if r.project != nil {
		projected := &parquet.Footer{ArrowSchema: f.ArrowSchema}
		if projected.Root, err = r.project(in, f); err != nil {
			return err
		}
		f, path = projected, "" // the directories of a table mean nothing
	}
	s.dirColumns, err = dirs.For(path, r.records, func(column string) bool { return childOf(f.Root, column) != nil })
	if err != nil {
		return err
	}
	if s.schema = r.records; s.dirColumns != nil {
		s.schema = s.dirColumns.Files
	}
	if s.table, err = match(s.schema, f, r.options.partial); err != nil {
		return err
	}
	conditions, err := (&binder{table: s.table, root: f.Root, path: path, records: r.records}).bind(r.options.conditions)
	if err != nil {
		return err
	}
	s.filter = &combination{parts: []filter{conditions}}
	if all, ok := conditions.(*combination); ok && !all.any {
		s.filter = all
	}
	for _, restriction := range r.pushdown.Restrictions {
		s.restrict(r.records.Field(restriction.Column).Name, restriction)
	}
	return nil
}

// unplanned reports whether some of the file's row groups are not planned.
func (s *scan) unplanned() bool { return s.next < len(s.file.footer.Groups) }

// plan finds the rows of the next row group that are to be read. The result has no runs if there are none.
func (s *scan) plan(sample *sampler) (*group, error) {
	g := &group{Group: &s.file.footer.Groups[s.next], scan: s, index: s.next, first: s.first}
	s.next, s.first = s.next+1, s.first+g.Rows
	within := s.rowsOf(g.Group)
	if within.from == within.to {
		return g, nil
	}
	sampled := sample.choose(g.Group, within)
	if sampled.empty() {
		return g, nil
	}
	match, open, err := s.prune(g, sampled)
	if g.runs = rangesOf(match); err != nil || len(g.runs) == 0 {
		return g, err
	}
	if open != nil { // of the same type, since some rows may match
		g.open = open.(*combination).parts
	}
	if s.pushdown.Summarized != nil && open == nil && s.deleted == nil && g.runs[0] == within && within.to-within.from >= 2 {
		g.bounds = s.boundsOf(g.Group)
	}
	if s.file.ahead == nil || g.bounds != nil || g.runs[0] == (rows{0, g.Rows}) {
		return g, nil
	}
	if within != (rows{0, g.Rows}) { // all its tasks need the dictionaries and, without an index, the pages before their rows
		for _, c := range g.Columns {
			s.file.stored.(input.Remote).Share(c.Start, c.Bytes)
		}
	}
	g.places = make([][]parquet.PagePlace, len(g.Columns))
	for i := 0; i < len(g.places) && err == nil; i++ {
		g.places[i], err = s.file.pagePlaces(&g.Columns[i], g.Rows)
	}
	return g, err
}

// prefetchIndexes requests the page indexes and Bloom filters that plan will read for the next row groups, up to about a number of bytes.
func (s *scan) prefetchIndexes(most int64, sampled bool) {
	const mostGroups = 256
	var spans []input.Span
	s.file.indexes = &spans
	groups, bytes := s.file.footer.Groups, int64(0)
	s.indexed = s.next
	for n := 0; s.indexed < len(groups) && n < mostGroups && bytes < most; s.indexed++ {
		g, before := &groups[s.indexed], len(spans)
		within := s.rowsOf(g)
		if within.from == within.to {
			continue
		}
		if match, _, _ := s.filter.prune(s.file, g); match.empty() { //nolint:errcheck // it reads nothing
			spans = spans[:before]
			continue
		}
		if n++; len(spans) > before || sampled || within != (rows{0, g.Rows}) {
			for i := range g.Columns {
				spans = append(spans, spanOf(g.Columns[i].OffsetIndex))
			}
		}
		bytes += input.Bytes(spans[before:])
	}
	s.file.indexes = nil
	s.indexes.Release(s.file.stored, func(int, input.Span) bool { return true })
	s.indexes.Add(s.file.stored, 0, spans)
	s.indexes.Start(2 * most)
}

func spanOf(s parquet.Span) input.Span { return input.Span{From: s.Start, To: s.Start + s.Bytes} }

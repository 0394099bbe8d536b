package parquetio

import (
	"fmt"
	"slices"
	"sort"

	"fletch/format/internal/input"
	"fletch/format/internal/parquet"
)

// group is a row group of which some rows are to be read.
type group struct {
	*parquet.Group
	scan   *scan
	index  int            // in the file
	number int            // among the groups that the reader has planned
	first  int64          // its first row in the file
	runs   []rows         // that may match
	open   []filter       // those parts of the filter that the statistics do not decide
	bounds []*columnBatch // stand for the rows, so that no page is read; usually nil
	// places has the index of each column's pages, if the file is remote and only some rows are read. A column may have none.
	places [][]parquet.PagePlace

	begun    bool
	whole    bool // all columns were requested, not only those of the conditions
	expected bool // they were requested because of the estimate
	matched  bool // a row has matched
}

// tests reports whether a condition has to read a column.
func (g *group) tests(column int) bool {
	return slices.ContainsFunc(g.open, func(f filter) bool { return slices.Contains(f.reads(), column) })
}

// spans returns the bytes that are needed of the columns of the conditions, or of the other columns of the records.
func (g *group) spans(tested bool) (out [][]input.Span) {
	for i := range g.Columns {
		if g.tests(i) == tested && (tested || i < g.scan.table.needed) && hasPages(g.scan.table.columns[i].node) {
			out = append(out, g.pages(i))
		}
	}
	return out
}

// usualPageBytes is the size at which most writers end a page.
const usualPageBytes = 1 << 20

// pages returns the bytes that a column reads for the runs. It reads a little beyond a page, because headers do not say their length.
func (g *group) pages(column int) []input.Span {
	c := &g.Columns[column]
	span := func(from, to int64) input.Span {
		return input.Span{From: from, To: min(to+headerBytes, c.Start+c.Bytes+maxUnderstatedBytes)}
	}
	if g.places == nil || g.places[column] == nil { // only the headers lead to the rows
		about := func(row int64) int64 { return c.Start + int64(float64(row)/float64(g.Rows)*float64(c.Bytes)) }
		all := span(c.Start, about(g.runs[len(g.runs)-1].to))
		if g.runs[0].from == 0 {
			return []input.Span{all}
		}
		arrived := min(about(g.runs[0].from)+usualPageBytes, all.To) // the first batch is read before the next column begins
		return []input.Span{{From: all.From, To: arrived, Skipped: true}, {From: arrived, To: all.To}}
	}
	places := g.places[column]
	out, row := []input.Span{span(c.Start, places[0].Start)}, int64(0) // the dictionary
	for _, run := range g.runs {
		if run.from-row >= batchRows { // see column.jump
			row = run.from
		}
		last := pageOf(places, run.to-1)
		out, row = append(out, span(pageOf(places, row).Start, last.Start+last.Bytes)), run.to
	}
	return out
}

// pageOf returns the page that has a row.
func pageOf(places []parquet.PagePlace, row int64) parquet.PagePlace {
	return places[sort.Search(len(places), func(i int) bool { return places[i].Row > row })-1]
}

// wrong adds the names of the file and the row group to an error.
func (g *group) wrong(err error) error {
	if err == nil {
		return nil
	}
	return g.scan.file.damaged(g.scan.file.wrong(fmt.Errorf("row group %d: %w", g.index+1, err)), g)
}

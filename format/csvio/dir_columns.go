package csvio

import "fletch/format/internal/dirs"

// dirColumns has the columns that a file lacks, by cell, because the names of its directories have their values.
type dirColumns map[int]*dirs.Column

func dirColumnsOf(path string, cells []*node, lacks []int) (dirColumns, error) {
	g := dirColumns{}
	for _, cell := range lacks {
		f := cells[cell].field
		f.Name = cells[cell].name
		c, err := dirs.New(path, f)
		if err != nil {
			return nil, err
		}
		if c != nil {
			g[cell] = c
		}
	}
	return g, nil
}

package csvio

import "fletch/format/internal/dirs"

// dirColumns holds, by cell, the columns whose values come from a file's directory names.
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

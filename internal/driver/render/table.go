package render

import (
	"fmt"
	"io"
	"strings"

	"fletch/internal/base/text/terminal"
)

// column is one column of a table. A column without text is not shown.
type column struct {
	title string // if all titles are empty, there is no title line
	right bool   // whether it is aligned to the right
	cells []string
}

func (c *column) width() int {
	wide := 0
	for _, cell := range c.cells {
		wide = max(wide, columns(cell))
	}
	if wide == 0 {
		return 0
	}
	return max(wide, columns(c.title))
}

// addRow adds a cell to each column, escaped for a terminal.
func addRow(table []*column, cells ...string) {
	for i, c := range table {
		c.cells = append(c.cells, terminal.Line(cells[i]))
	}
}

// writeTable writes the columns side by side, two spaces apart. Each line starts with the indent.
func writeTable(w io.Writer, indent string, table []*column) {
	lines := make([]strings.Builder, len(table[0].cells)+1)
	for _, c := range table {
		wide := c.width()
		if wide == 0 {
			continue
		}
		for i, cell := range append([]string{c.title}, c.cells...) {
			lines[i].WriteString(pad(cell, wide, c.right) + "  ")
		}
	}
	for i := range lines {
		if line := strings.TrimRight(lines[i].String(), " "); i > 0 || line != "" {
			fmt.Fprint(w, strings.TrimRight(indent+line, " ")+"\n")
		}
	}
}

package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/array"
	"golang.org/x/text/width"

	"fletch/internal/base/text/units"
	"fletch/internal/driver/probe"
)

const (
	// A cell is cut off after minCell columns of the screen, or after its share of a wider line.
	minCell = 40
	// defaultWidth stands in for that of a terminal.
	defaultWidth = 200
	gap          = "  " // between columns
)

// Table returns records as a table. Its lines are cut off at the width of the screen, unless that is zero.
func (in *Input) Table(records []Value, screen int) string {
	rows := in.cells(records)
	return layOut(rows, cellWidth(rows, screen), screen)
}

// hiddenColumns returns the names of the columns that Table cuts off at the edge of the screen.
func (in *Input) hiddenColumns(records []Value, screen int) []string {
	if screen == 0 {
		return nil
	}
	rows := in.cells(records)
	names, end := slices.Clone(rows[0]), -len(gap)
	for i, width := range shorten(rows, cellWidth(rows, screen)) {
		if end += len(gap) + width; end > screen {
			return names[i:]
		}
	}
	return nil
}

func cellWidth(rows [][]string, screen int) int {
	return max(cmp.Or(screen, defaultWidth)/len(rows[0]), minCell)
}

// cells returns the names of the columns, followed by the records.
func (in *Input) cells(records []Value) [][]string {
	rows := [][]string{namesOf(in.Record.Readable())}
	if in.Record.Scalar() {
		rows[0] = []string{in.Record.Name}
	}
	for _, r := range records {
		values := []Value{r}
		if !in.Record.Scalar() {
			values = r.fields()
		}
		cells := make([]string, len(values))
		for i, v := range values {
			cells[i] = v.cell()
		}
		rows = append(rows, cells)
	}
	return rows
}

func (v Value) cell() string {
	if v.array.IsNull(v.row) || v.column.Type == probe.Any {
		return v.JSON()
	}
	switch a := v.array.(type) {
	case *array.String:
		return a.Value(v.row)
	case *array.Binary:
		if utf8.Valid(a.Value(v.row)) { // old programs store text as bytes
			return a.ValueString(v.row)
		}
	case *array.Duration:
		return time.Duration(a.Value(v.row)).String()
	}
	return strings.Trim(v.JSON(), `"`)
}

// Summary returns the input's size, columns and notes for a terminal.
func (s *Source) Summary(read string) string {
	count := units.Plural(s.Rows, "row")
	if s.unended {
		count = "at least " + count
	} else if s.Estimated {
		count = "about " + count + " (estimated)"
	}
	rows := [][]string{{"COLUMN", "TYPE", ""}}
	for _, f := range s.Fields {
		if rows = append(rows, []string{f.Name, f.Type, f.Stored}); f.Stored != "" {
			rows[0][2] = "STORED AS"
		}
	}
	sentences := []string{s.Basis()}
	for _, note := range s.Notes() {
		sentences = append(sentences, escape(note))
	}
	if read != "" {
		read += "\n\n"
	}
	return fmt.Sprintf("%s, %s, %s, %s\n\n%s\n%s%s\n",
		titles[s.Format], units.Plural(s.Files, "file"), units.Bytes(s.Bytes), count, layOut(rows, defaultWidth/2, 0), read, strings.Join(sentences, "\n"))
}

// shorten escapes the cells and cuts each off at a width. It returns the widths of the columns.
func shorten(rows [][]string, cellWidth int) []int {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			// Marks take no room, and any number of them may follow a letter.
			shown, size := cut(escape(cell[:min(len(cell), 16*cellWidth)]), cellWidth)
			row[i], widths[i] = shown, max(widths[i], size)
		}
	}
	return widths
}

// layOut aligns cells. It cuts each off at a width, and each line at another one unless that is zero.
func layOut(rows [][]string, cellWidth, lineWidth int) string {
	widths := shorten(rows, cellWidth)
	var table strings.Builder
	for _, row := range rows {
		for i, cell := range row {
			_, size := cut(cell, cellWidth)
			row[i] += strings.Repeat(" ", widths[i]-size)
		}
		line := strings.TrimRight(strings.Join(row, gap), " ")
		if lineWidth > 0 {
			line, _ = cut(line, lineWidth)
		}
		table.WriteString(line + "\n")
	}
	return table.String()
}

// cut returns as much of a text as fits into so many columns of a terminal, and how many it takes.
func cut(text string, most int) (shown string, size int) {
	end, endSize := 0, 0 // of what leaves room for the ellipsis
	for i, r := range text {
		if size < most {
			end, endSize = i, size
		}
		switch kind := width.LookupRune(r).Kind(); {
		case unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			size += 2
		default:
			size++
		}
		if size > most {
			return text[:end] + "…", endSize + 1
		}
	}
	return text, size
}

// escape writes characters that are invisible or that a terminal obeys as Go does in a string: \n, \x1b, \u202e.
func escape(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, n := utf8.DecodeRuneInString(text)
		// Persian and emoji need the joiners.
		if part := text[:n]; unicode.IsGraphic(r) && utf8.ValidString(part) || r == '\u200c' || r == '\u200d' {
			b.WriteString(part)
		} else {
			b.WriteString(strings.Trim(strconv.Quote(part), `"`))
		}
		text = text[n:]
	}
	return b.String()
}

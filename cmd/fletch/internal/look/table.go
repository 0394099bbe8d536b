package look

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"

	"fletch/internal/units"
)

const (
	// A cell is cut off after minCell columns of the screen, or after its share of a wider line.
	minCell = 40
	// defaultWidth stands in for that of a terminal.
	defaultWidth = 200
	gap          = "  "
)

// Table returns records as a table for a terminal of a width. Columns that don't fit are left out, unless the width is zero.
func (in *Input) Table(records []Record, screen int) string {
	columns := in.Columns()
	rows := [][]string{namesOf(columns)}
	for _, r := range records {
		cells := make([]string, len(columns))
		for i, c := range columns {
			cells[i] = r.cell(c, i)
		}
		rows = append(rows, cells)
	}
	line := screen
	if screen == 0 {
		line = defaultWidth
	}
	text, shown := layOut(rows, min(max(line/len(columns), minCell), line), screen)
	if more := len(columns) - shown; more > 0 {
		text += fmt.Sprintf("(%s not shown; --json shows all)\n", units.Plural(more, "more column"))
	}
	return text
}

// Summary returns the input's size, columns and notes for a terminal.
func (in *Input) Summary(read string) string {
	count := units.Plural(in.Rows, "row")
	if in.Estimated {
		count = "about " + count + " (estimated)"
	}
	rows := [][]string{{"COLUMN", "TYPE", ""}}
	for _, f := range in.Fields() {
		if rows = append(rows, []string{f.Name, f.Type, f.Stored}); f.Stored != "" {
			rows[0][2] = "STORED AS"
		}
	}
	table, _ := layOut(rows, defaultWidth/2, 0)
	sentences := []string{in.Basis()}
	for _, note := range in.Notes() {
		sentences = append(sentences, escape(note))
	}
	return fmt.Sprintf("%s, %s, %s, %s\n\n%s\n%s\n\n%s\n",
		titles[in.Format], units.Plural(len(in.files), "file"), units.Bytes(in.Bytes), count, table, read, strings.Join(sentences, "\n"))
}

// Field describes a column, or a field of a struct in one.
type Field struct {
	Name     string `json:"name"` // with those of the structs around it, and dots
	Type     string `json:"type"`
	Optional bool   `json:"optional"`
	Stored   string `json:"stored,omitempty"`
}

// Fields returns the columns, each followed by the fields in it.
func (in *Input) Fields() (all []Field) {
	var add func(c *Column, name string)
	add = func(c *Column, name string) {
		var structs []*Column
		f := Field{Name: name, Optional: c.Optional, Stored: c.Stored, Type: "(" + c.Unreadable + ")"}
		if c.Unreadable == "" {
			f.Type = strings.ReplaceAll(c.goType(func(c *Column) string {
				if c.Type == decimalType {
					return "Decimal[Places" + strconv.Itoa(c.Places) + "]"
				}
				structs = append(structs, c)
				return string(structType)
			}, map[string]bool{}), "engine.", "")
		}
		all = append(all, f)
		for _, s := range structs {
			for _, inner := range s.Inner {
				add(inner, name+"."+inner.Name)
			}
		}
	}
	if in.Record.isScalar() {
		add(in.Record, in.Record.Name)
		return all
	}
	for _, c := range in.Record.Inner {
		add(c, c.Name)
	}
	return all
}

// layOut aligns cells, each of which is cut off at a width. It also returns how many columns fit into a line. Zero is a line of any length.
func layOut(rows [][]string, cell, line int) (text string, columns int) {
	sizes, widths := make([][]int, len(rows)), make([]int, len(rows[0]))
	for i, row := range rows {
		sizes[i] = make([]int, len(row))
		for k := range row {
			row[k], sizes[i][k] = fit(row[k], cell)
			widths[k] = max(widths[k], sizes[i][k])
		}
	}
	for used := 0; columns < len(widths) && (line == 0 || columns == 0 || used+widths[columns] <= line); columns++ {
		used += widths[columns] + len(gap)
	}
	var b strings.Builder
	for i, row := range rows {
		spaces := 0 // none end a line
		for k, cell := range row[:columns] {
			if cell != "" {
				b.WriteString(strings.Repeat(" ", spaces) + cell)
				spaces = 0
			}
			spaces += widths[k] - sizes[i][k] + len(gap)
		}
		b.WriteByte('\n')
	}
	return b.String(), columns
}

// fit returns a text as it is shown in at most so many columns of a terminal, and how many it takes.
func fit(text string, most int) (shown string, size int) {
	const maxBytes = 16 // for each column; marks take none, and any number of them may follow a letter
	limit := maxBytes * most
	shown = escape(text[:min(len(text), limit+utf8.UTFMax)])
	cut, cutSize := 0, 0
	for i, r := range shown {
		if size < most {
			cut, cutSize = i, size
		}
		switch kind := width.LookupRune(r).Kind(); {
		case unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			size += 2
		default:
			size++
		}
		if size > most || i >= limit {
			return shown[:cut] + "…", cutSize + 1
		}
	}
	return shown, size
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

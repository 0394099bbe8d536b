package csvio

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"fletch/format/internal/drift"
	"fletch/format/internal/input"
	"fletch/internal/base/files/columns"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/readnotes"
)

// noteUnread notes the columns of a block that no field has taken, and such members of the JSON in its cells.
func (r *reader) noteUnread(b *block) {
	var unread []string
	for column, cell := range b.head.wanted {
		if cell == ignored {
			unread = append(unread, cmp.Or(b.head.names[column], fmt.Sprintf("#%d", column+1)))
		}
	}
	readnotes.NoteUnread(r.blocks.ctx, b.in.Path, append(unread, r.records.unread...))
	r.records.unread = nil
}

// CompareColumns says how the writer's columns differ from the header and the first records of an earlier part.
func (w *writer) CompareColumns(name string, part *io.SectionReader, isForeign bool) (none columns.Changes, _ error) {
	text, err := input.Decompress(name, part, func(int) error { return nil })
	if err != nil {
		return none, err
	}
	rows := csv.NewReader(transform.NewReader(text, unicode.BOMOverride(transform.Nop)))
	rows.Comma = rune(w.encoder.delimiter)
	rows.LazyQuotes = true // for the files of other programs
	rows.FieldsPerRecord = -1
	first, err := rows.Read()
	if err != nil {
		return none, fmt.Errorf("read its first line: %w", err)
	}
	header := bareNames(first)
	if w.encoder.noHeader {
		header = bareNames(w.encoder.names())
		if changes := compareFirstRow(bareNames(first), header); isForeign && changes.String() != "" {
			return changes, nil
		}
	}
	var sample drift.Sample
	values := map[string][]string{} // by column
	for n := 0; sample.Wants(n, rows.InputOffset()); n++ {
		row, err := rows.Read()
		if err == io.EOF {
			break
		} else if err != nil {
			return none, err
		}
		for i, cell := range row[:min(len(row), len(header))] {
			if cell != "" && cell != w.encoder.null && !meansNoValue(cell) {
				values[header[i]] = append(values[header[i]], strings.TrimPrefix(cell, "'")) // see InertFormulas
			}
		}
	}
	sample.Names("", header, w.comparedFields(header))
	o := newOptions("", []Option{Delimiter(',')})
	for _, f := range w.encoder.fields {
		f.Name = bareName(f.Name)
		fits := true
		if arrow.IsListLike(f.Type.ID()) {
			fits = !slices.ContainsFunc(values[f.Name], func(v string) bool { return sample.JSON(v, f) != nil })
		} else if f.Type.ID() != arrow.STRING {
			fits = o.Parses(f, values[f.Name])
		}
		if !fits {
			sample.Unfit(f)
		}
	}
	return sample.Changes(), nil
}

// compareFirstRow compares the first row of a file with the columns of a writer without a header. It is for the files
// of other programs, because an output stores the names for its own parts.
func compareFirstRow(first, names []string) (changes columns.Changes) {
	switch {
	case len(first) != len(names):
		changes.Retype("the number of columns", strconv.Itoa(len(first)), strconv.Itoa(len(names)))
	case slices.Equal(first, names):
		changes.Retype("the first line", "a header", "a record")
	}
	return changes
}

func bareNames(names []string) (bare []string) {
	for _, name := range names {
		bare = append(bare, bareName(name))
	}
	return bare
}

// bareName removes what InertFormulas and other programs put around the name of a column.
func bareName(name string) string { return strings.Trim(name, content.Mark+`"' `) }

// comparedFields returns the writer's columns. Those of a nullable struct that the header lacks count as nullable.
func (w *writer) comparedFields(header []string) []arrow.Field {
	fields := slices.Clone(w.encoder.fields)
	stored := map[*nulls]bool{}
	for i, c := range w.encoder.cells {
		fields[i].Name = bareName(fields[i].Name)
		for _, n := range c.above {
			stored[n] = stored[n] || slices.Contains(header, fields[i].Name)
		}
	}
	for i, c := range w.encoder.cells {
		fields[i].Nullable = slices.ContainsFunc(c.above, func(n *nulls) bool { return !stored[n] })
	}
	return fields
}

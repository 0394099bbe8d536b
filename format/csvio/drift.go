package csvio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/drift"
	"fletch/format/internal/input"
	"fletch/internal/files/readnotes"
	"fletch/internal/probe"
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
func (w *writer) CompareColumns(name string, part *io.SectionReader) (string, error) {
	text, eof, err := input.FirstLines(name, part)
	if err != nil {
		return "", err
	}
	o := newOptions("", []Option{Delimiter(',')})
	rows := o.Rows(text, eof, 1+drift.SampleRecords)
	if len(rows) == 0 {
		return "", errors.New("it has no header")
	}
	var sample drift.Sample
	sample.Names("", rows[0].Fields, w.encoder.fields)
	for _, f := range w.encoder.fields {
		values := valuesIn(rows[1:], slices.Index(rows[0].Fields, f.Name))
		fits := true
		if arrow.IsListLike(f.Type.ID()) {
			fits = !slices.ContainsFunc(values, func(v string) bool { return sample.JSON(v, f) != nil })
		} else if f.Type.ID() != arrow.STRING {
			fits = o.Parses(f, values)
		}
		if !fits {
			sample.Unfit(f)
		}
	}
	return sample.Changes(), nil
}

// valuesIn returns the fields of a column that are not empty. A negative column has none.
func valuesIn(rows []probe.Row, column int) (values []string) {
	for _, row := range rows {
		if 0 <= column && column < len(row.Fields) && row.Fields[column] != "" {
			values = append(values, row.Fields[column])
		}
	}
	return values
}

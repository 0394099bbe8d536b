package csvio

import (
	"bytes"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// records turns the fields that a scanner has found into batches of one schema. The scanner's wanted columns are the
// cells of the schema's layout.
type records struct {
	*options // nil before use
	schema   *arrow.Schema
	layout   *layout
	decoders []decoder // by cell

	wantsUnread bool
	unread      []string // members of the JSON in cells that no field has

	// Of the current text:
	text       []byte
	spans      [][]span
	dirColumns dirColumns
	rows       int       // the number of records known to be good so far
	wrong      *badField // in the record after them
	cell       int       // the cell of wrong
}

// use takes the options of a file. It makes the decoders, unless they already read its numbers.
func (r *records) use(o *options) {
	if r.options == nil || r.decimalMark != o.decimalMark {
		r.decoders = nil
		for _, n := range r.layout.cells {
			r.decoders = append(r.decoders, newDecoder(n.field, o))
		}
	}
	r.options = o
}

// batch makes a batch of the records from to end-1 that s has found in text, adding the columns that come from directory names. If any record is wrong,
// batch describes the first one.
func (r *records) batch(text []byte, s *scanner, from, end int, dirColumns dirColumns) (arrow.Record, *badRecord) {
	r.text, r.spans, r.dirColumns, r.rows, r.wrong = text, r.spans[:0], dirColumns, end-from, nil
	for _, spans := range s.spans {
		r.spans = append(r.spans, spans[from:])
	}
	if len(r.nulls) > 0 {
		for _, c := range r.layout.cells {
			r.dropNulls(c)
		}
	}
	arrays := make([]arrow.Array, len(r.layout.columns))
	for i, c := range r.layout.columns {
		if data := r.build(c); r.wrong == nil {
			arrays[i] = array.MakeFromData(data)
		}
	}
	if r.wrong != nil {
		field := r.spans[r.cell][r.wrong.row]
		return nil, &badRecord{from: int(field.from), to: int(field.to &^ doubled), column: s.columnOf(r.cell), why: r.wrong.why}
	}
	return array.NewRecord(r.schema, arrays, int64(r.rows)), nil
}

// dropNulls empties the fields that are words for no value. A string that is not Optional keeps such a word, because it
// may be meant. But if the whole enclosing struct has no value, the string is emptied, too.
func (r *records) dropNulls(c *node) {
	optional := c.optional()
	isText := arrow.IsBinaryLike(c.field.Type.ID())
	if isText && len(optional) == 0 {
		return
	}
	isNull := func(cell, row int) bool {
		s := r.spans[cell][row]
		return s.empty() || r.nulls[string(bytes.TrimSpace(s.of(r.text)))]
	}
	for row, s := range r.spans[c.cells[0]][:r.rows] {
		if quoted := s.from > 0 && r.text[s.from-1] == '"'; quoted && isText {
			continue
		}
		if isText && !c.field.Nullable && slices.ContainsFunc(optional, func(cell int) bool { return !isNull(cell, row) }) {
			continue
		}
		if isNull(c.cells[0], row) {
			r.spans[c.cells[0]][row].to = s.from
		}
	}
}

// build makes the data of a column. If a field is wrong, the data is not valid. The columns that follow are then
// checked only up to that record, because they may have an earlier error.
func (r *records) build(c *node) *array.Data {
	optional := c.optional()
	absent := func(row int) bool { return r.empty(optional, row) }
	if g := r.dirColumns[c.cells[0]]; g != nil && !c.group {
		return g.Rows(r.rows)
	}
	var data *array.Data
	if !c.group {
		cell := c.cells[0]
		all := fields{text: r.text, spans: r.spans[cell][:r.rows], absent: absent}
		if r.wantsUnread {
			all.unread = &r.unread
		}
		var wrong *badField
		if data, wrong = r.decoders[cell](all); wrong != nil {
			r.wrong, r.cell, r.rows = wrong, cell, wrong.row
			return nil
		}
	} else {
		var children []arrow.ArrayData
		for _, inner := range c.inner {
			children = append(children, r.build(inner))
		}
		if r.wrong == nil {
			data = array.NewData(c.field.Type, r.rows, []*memory.Buffer{nil}, children, 0, 0)
		}
	}
	if r.wrong == nil && c.field.Nullable {
		return withNulls(data, absent)
	}
	return data
}

// empty reports whether all of the cells are empty in a row. It is false for no cells.
func (r *records) empty(cells []int, row int) bool {
	for _, c := range cells {
		if !r.spans[c][row].empty() {
			return false
		}
	}
	return len(cells) > 0
}

// withNulls returns data with nulls in the absent rows.
func withNulls(data *array.Data, absent func(row int) bool) *array.Data {
	n, nulls := data.Len(), 0
	valid := make([]byte, bitutil.BytesForBits(int64(n)))
	for row := range n {
		if absent(row) {
			nulls++
		} else {
			bitutil.SetBit(valid, row)
		}
	}
	buffers := append([]*memory.Buffer{memory.NewBufferBytes(valid)}, data.Buffers()[1:]...)
	return array.NewData(data.DataType(), n, buffers, data.Children(), nulls, 0)
}

package csvio

import (
	"errors"
	"io"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/fault"
	"fletch/format/internal/lines"
)

// writer writes batches of one schema.
type writer struct {
	*lines.Writer
	encoder *rowEncoder
}

// newWriter returns a writer that begins its part with the header.
func newWriter(schema *arrow.Schema, out io.Writer) (*writer, error) {
	t, err := newRowEncoder(schema)
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	return &writer{lines.NewWriter(out, t.appendHeader(nil)), t}, nil
}

// escapeFormulas makes a new writer write cells so that spreadsheets don't evaluate them. out is that of newWriter.
func (w *writer) escapeFormulas(out io.Writer) {
	t := w.encoder
	for i, c := range t.cells {
		c.inert = true
		t.fields[i].Name = string(inert([]byte(t.fields[i].Name)))
	}
	w.Writer = lines.NewWriter(out, t.appendHeader(nil))
}

func (w *writer) Write(rec arrow.Record) error {
	w.encoder.reset(rec)
	return w.Batch(int(rec.NumRows()), w.encoder.appendRow)
}

// Copies makes the writer an exec.Copier.
func (*writer) Copies() bool { return true }

// rowEncoder writes the columns of a batch as a flat row of cells.
type rowEncoder struct {
	columns []branch // of the batch
	cells   []*cell
	fields  []arrow.Field // of the cells, with their names in the file
	digits  *[1e4]uint32  // fourDigits
}

// cell is one column of the file.
type cell struct {
	values
	above  []*nulls // of its column and the enclosing ones
	sparse bool     // one of these has nulls
}

// nulls says where a column of the current batch has no values.
type nulls struct {
	valid  []byte // nil: every row has a value
	offset int
}

func (n *nulls) at(row int) bool {
	return n.valid != nil && n.valid[(n.offset+row)>>3]>>((n.offset+row)&7)&1 == 0
}

// branch binds the cells of one column, or of one field of a struct, to a new batch.
type branch func(column arrow.Array)

func newRowEncoder(schema *arrow.Schema) (*rowEncoder, error) {
	l, err := layoutOf(schema)
	if err != nil {
		return nil, err
	}
	if len(l.cells) == 0 {
		return nil, errors.New("the records have no fields, so the file would have no columns: give their type an exported field")
	}
	t := &rowEncoder{digits: fourDigits()}
	for _, n := range l.columns {
		t.columns = append(t.columns, t.branch(n, nil))
	}
	return t, nil
}

// branch adds the cells of a node. above are the nulls of the enclosing nodes.
func (t *rowEncoder) branch(n *node, above []*nulls) branch {
	own := &nulls{}
	if n.field.Nullable {
		above = append(slices.Clip(above), own)
	}
	if !n.group {
		f := n.field
		f.Name = n.name
		added := &cell{encoder: newEncoder(f), above: above}
		t.cells, t.fields = append(t.cells, added), append(t.fields, f)
		return func(c arrow.Array) {
			own.reset(c)
			added.reset(c)
			added.sparse = slices.ContainsFunc(above, func(n *nulls) bool { return n.valid != nil })
		}
	}
	var within []branch
	for _, inner := range n.inner {
		within = append(within, t.branch(inner, above))
	}
	return func(c arrow.Array) {
		own.reset(c)
		for i, b := range within {
			b(c.(*array.Struct).Field(i)) // Field returns only the struct's rows
		}
	}
}

func (n *nulls) reset(c arrow.Array) {
	n.valid, n.offset = nil, c.Data().Offset()
	if c.NullN() > 0 {
		n.valid = c.NullBitmapBytes()
	}
}

func (t *rowEncoder) reset(rec arrow.Record) {
	for i, b := range t.columns {
		b(rec.Column(i))
	}
}

func (t *rowEncoder) appendHeader(dst []byte) []byte {
	start := len(dst)
	for i, f := range t.fields {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendField(dst, []byte(f.Name))
	}
	return endRow(dst, start)
}

func (t *rowEncoder) appendRow(dst []byte, row int) (_ []byte, err error) {
	start := len(dst)
	for cells := t.cells; len(cells) > 0; cells = cells[1:] {
		var end int
		dst = slices.Grow(dst, len(cells)*shortCellBytes)
		end, cells = shortCells(unsafe.Pointer(unsafe.SliceData(dst)), len(dst), cells, row, t.digits)
		if dst = dst[:end]; len(cells) == 0 {
			break
		}
		if dst, err = cells[0].append(dst, row); err != nil {
			return dst, err
		}
		if cells[0].inert && cells[0].kind != text { // of these, only lists have quotes, and they begin with a bracket
			dst = append(dst[:end], inert(dst[end:])...)
		}
		dst = append(dst, ',')
	}
	return endRow(dst[:len(dst)-1], start), nil
}

// append appends a value that is not absent.
func (c *cell) append(dst []byte, row int) ([]byte, error) {
	switch c.kind {
	case text:
		return c.appendText(dst, row), nil
	case int32s:
		return appendInt(dst, int64(c.ints32[row])), nil
	case int64s:
		return appendInt(dst, c.ints64[row]), nil
	case float64s:
		return appendFloat(dst, c.floats[row]), nil
	default:
		return c.encoder.Append(dst, row)
	}
}

// endRow ends the row that begins at start. A single empty cell is quoted, because an empty line is not a row.
func endRow(dst []byte, start int) []byte {
	if len(dst) == start {
		dst = append(dst, `""`...)
	}
	return append(dst, '\n')
}

func (c *cell) isAbsent(row int) bool {
	for _, n := range c.above {
		if n.at(row) {
			return true
		}
	}
	return false
}

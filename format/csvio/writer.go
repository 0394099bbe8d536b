package csvio

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/lines"
)

// writer writes batches of one schema.
type writer struct {
	*lines.Writer
	encoder *rowEncoder
	start   int  // of the first line, after the byte order mark
	begun   bool // no further row can affect how the first line is read
}

// newWriter returns a writer that begins its part with the byte order mark and the header, if the dialect has them.
func newWriter(schema *arrow.Schema, d dialect, out io.Writer) (engine.Writer, error) {
	t, err := newRowEncoder(schema, d)
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	var head []byte
	if d.mark {
		head = append(head, byteOrderMark...)
	}
	start := len(head)
	if !d.noHeader {
		if head, err = d.protectFirstLine(t.appendHeader(head), start); err != nil {
			return nil, fault.WithClass(fault.Permanent, err)
		}
	}
	return &writer{Writer: lines.NewWriter(out, head), encoder: t, start: start, begun: !d.noHeader}, nil
}

func (w *writer) Write(rec arrow.Record) error {
	w.encoder.reset(rec)
	if w.begun {
		return w.Batch(int(rec.NumRows()), w.encoder.appendRow)
	}
	return w.Batch(int(rec.NumRows()), w.appendEarlyRow)
}

// signatureBytes is enough of a file to tell whether its first bytes are the signature of another format.
const signatureBytes = 128

// appendEarlyRow appends a row that may be among the first ones of the part, all of which are still in dst.
func (w *writer) appendEarlyRow(dst []byte, row int) ([]byte, error) {
	dst, err := w.encoder.appendRow(dst, row)
	if err != nil || w.begun {
		return dst, err
	}
	w.begun = len(dst) >= signatureBytes
	return w.encoder.protectFirstLine(dst, w.start)
}

// Copies makes the writer an exec.Copier.
func (*writer) Copies() bool { return true }

// rowEncoder writes the columns of a batch as a flat row of cells.
type rowEncoder struct {
	dialect
	checksCells   bool // cells need appendChecked
	checksNumbers bool // even those that shortCells would write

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

func newRowEncoder(schema *arrow.Schema, d dialect) (*rowEncoder, error) {
	l, err := layoutOf(schema)
	if err != nil {
		return nil, err
	}
	if len(l.cells) == 0 {
		return nil, errors.New("the records have no fields, so the file would have no columns: give their type an exported field")
	}
	t := &rowEncoder{dialect: d, digits: fourDigits()}
	t.checksCells = d.inert || d.null != "" || d.delimiter != ','
	t.checksNumbers = d.collidesWithNumbers()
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
		added := &cell{dialect: t.dialect, encoder: newEncoder(f, t.delimiter), above: above}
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

// names returns the names of the file's columns.
func (t *rowEncoder) names() (names []string) {
	for _, f := range t.fields {
		names = append(names, f.Name)
	}
	return names
}

func (t *rowEncoder) appendHeader(dst []byte) []byte {
	start := len(dst)
	for i, f := range t.fields {
		if i > 0 {
			dst = append(dst, t.delimiter)
		}
		name := []byte(f.Name)
		if t.inert {
			name = inert(name)
		}
		dst = appendField(dst, name, t.delimiter)
	}
	return endRow(dst, start)
}

func (t *rowEncoder) appendRow(dst []byte, row int) (_ []byte, err error) {
	start := len(dst)
	for cells := t.cells; len(cells) > 0; cells = cells[1:] {
		if !t.checksNumbers {
			var end int
			dst = slices.Grow(dst, len(cells)*shortCellBytes)
			end, cells = shortCells(unsafe.Pointer(unsafe.SliceData(dst)), len(dst), cells, row, t.digits)
			if dst = dst[:end]; len(cells) == 0 {
				break
			}
		}
		if t.checksCells {
			dst, err = cells[0].appendChecked(dst, row)
		} else {
			dst, err = cells[0].append(dst, row)
		}
		if err != nil {
			return dst, err
		}
		dst = append(dst, t.delimiter)
	}
	return endRow(dst[:len(dst)-1], start), nil
}

// appendChecked appends any cell in any dialect. Strings and lists quote themselves, but the text of other values may
// also hold the delimiter, equal the null word, or look like a formula.
func (c *cell) appendChecked(dst []byte, row int) ([]byte, error) {
	if c.sparse && c.isAbsent(row) {
		return append(dst, c.null...), nil
	}
	start := len(dst)
	dst, err := c.append(dst, row)
	if err != nil || c.kind == text || len(dst) == start || dst[start] == '"' {
		return dst, err
	}
	if c.inert {
		dst = append(dst[:start], inert(dst[start:])...)
	}
	isNull := string(dst[start:]) == c.null
	if _, isBytes := c.encoder.(*blob); isNull && !isBytes { // quotes protect only strings and bytes
		return dst, fmt.Errorf("its value %s would be read as no value: "+
			"give csvio.WriteNull a word that no value has", c.null)
	}
	if isNull || bytes.IndexByte(dst[start:], c.delimiter) >= 0 {
		return enclose(dst, start, len(dst)), nil
	}
	return dst, nil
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

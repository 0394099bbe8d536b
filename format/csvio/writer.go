package csvio

import (
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/fault"
	"fletch/format/internal/rows"
)

// writer writes batches of one schema.
type writer struct {
	*rows.Writer
	encoder *rowEncoder
}

// newWriter returns a writer that begins its part with the header.
func newWriter(schema *arrow.Schema, out io.Writer) (*writer, error) {
	t, err := newRowEncoder(schema)
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	return &writer{rows.New(out, t.appendHeader(nil)), t}, nil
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
}

// cell is one column of the file.
type cell struct {
	name string
	values
	above []*nulls // of its column and the enclosing ones
}

// nulls says where a column of the current batch has no values.
type nulls struct{ column arrow.Array } // nil: every row has a value

func (n *nulls) at(row int) bool { return n.column != nil && n.column.IsNull(row) }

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
	t := &rowEncoder{}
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
		added := &cell{f.Name, values{encoder: newEncoder(f)}, above}
		t.cells = append(t.cells, added)
		return func(c arrow.Array) {
			own.reset(c)
			added.reset(c)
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

// escapeFormulas makes the encoder write strings so that spreadsheets don't evaluate them.
func (t *rowEncoder) escapeFormulas() {
	for _, c := range t.cells {
		c.inert = true
	}
}

func (n *nulls) reset(c arrow.Array) {
	n.column = nil
	if c.NullN() > 0 {
		n.column = c
	}
}

func (t *rowEncoder) reset(rec arrow.Record) {
	for i, b := range t.columns {
		b(rec.Column(i))
	}
}

func (t *rowEncoder) appendHeader(dst []byte) []byte {
	start := len(dst)
	for i, c := range t.cells {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendField(dst, []byte(c.name))
	}
	return endRow(dst, start)
}

func (t *rowEncoder) appendRow(dst []byte, row int) ([]byte, error) {
	start := len(dst)
	for i, c := range t.cells {
		if i > 0 {
			dst = append(dst, ',')
		}
		if len(c.above) > 0 && c.isAbsent(row) {
			continue
		}
		switch c.kind {
		case text:
			dst = c.appendText(dst, row)
		case int32s:
			dst = appendInt(dst, int64(c.ints32[row]))
		case int64s:
			dst = appendInt(dst, c.ints64[row])
		case float64s:
			dst = appendFloat(dst, c.floats[row])
		default:
			var err error
			if dst, err = c.encoder.Append(dst, row); err != nil {
				return dst, err
			}
		}
	}
	return endRow(dst, start), nil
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

package arrowio

import (
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/plan"
	"fletch/format/internal/arrowconv"
	"fletch/format/internal/input"
	"fletch/format/probe"
	"fletch/storage"
)

// Open implements probe.Format.
func (*options) Open(r *probe.Request) (engine.Reader, error) {
	return newReader(r.Schema, plan.Split{Files: r.Files()}, &settings{ctx: r.Context, memory: r, start: probe.Lazily[result], reject: r.Reject}), nil
}

// Describe implements probe.Columnar. Only the header of each batch says how many rows and nulls it has.
func (*options) Describe(r *probe.Request, batches int) (d probe.Description, err error) {
	opened, err := storage.OpenRange(r.Context, r.File)
	if err != nil {
		return d, err
	}
	f := &file{ctx: r.Context, in: r.File, schema: arrow.NewSchema(nil, nil), sample: newSampler(plan.Split{})}
	f.storedFile, f.mem.hold = &storedFile{File: opened, size: r.File.Size, alloc: &f.mem}, input.NewHold(r)
	defer func() { err = errors.Join(err, f.close()) }()
	err = catchPanic(func() error {
		if err := f.begin(); err != nil {
			return err
		}
		return f.describe(&d, batches)
	})
	switch {
	case f.err != nil:
		return d, f.err
	case err != nil:
		return d, f.explain(err)
	}
	return d, nil
}

func (f *file) describe(d *probe.Description, batches int) error {
	nulls := map[*column]bool{}
	for ; ; f.index++ {
		f.mem.begin()
		m, _, err := f.find()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if d.Estimated = f.index == batches; d.Estimated {
			d.Rows = int64(float64(d.Rows) * float64(f.size) / float64(f.at))
			break
		}
		d.Rows, f.at = d.Rows+max(m.header.GetInt64Slot(slotBatchRows, 0), 0), m.end
		l := newLayout(m.header, m.end-m.body)
		for _, c := range f.columns.columns {
			l.next(c).noteNulls(nulls)
		}
	}
	for _, c := range f.columns.columns {
		d.Columns = append(d.Columns, c.described(func(c *column) bool { return nulls[c] || c.Nullable && (d.Estimated || d.Rows == 0) }))
	}
	return nil
}

func (p part) noteNulls(in map[*column]bool) {
	in[p.column] = in[p.column] || p.nulls != 0
	for _, inner := range p.inner {
		inner.noteNulls(in)
	}
}

// described returns a column with the Go type that reads it.
func (c *column) described(hasNulls func(*column) bool) *probe.Column {
	if c.values != nil { // dictionaries are not read, so they may have nulls
		d := c.values.described(func(c *column) bool { return c.Nullable })
		d.Stored, d.Optional = "dictionary of "+d.Stored, d.Optional || hasNulls(c)
		return d
	}
	d := &probe.Column{Name: c.Name, Type: goTypes[c.Type.ID()], Optional: hasNulls(c), Stored: c.Type.Name()}
	if _, ok := c.Type.(*arrowconv.Unsupported); ok {
		d.Type = ""
	}
	if len(c.inner) == 0 {
		d.Stored = c.Type.String()
	}
	if t, ok := c.Type.(arrow.DecimalType); ok {
		d.SetDecimal(t.GetPrecision(), t.GetScale())
	}
	for _, inner := range c.inner {
		d.Inner = append(d.Inner, inner.described(hasNulls))
	}
	switch d.Type {
	case probe.List: // a damaged schema may have more
		d.Inner = d.Inner[:1]
	case probe.Map:
		d.Inner = d.Inner[0].Inner[:2]
	}
	return d
}

var goTypes = map[arrow.Type]probe.Type{
	arrow.NULL: probe.Null, arrow.BOOL: probe.Bool, arrow.FLOAT16: "float32", arrow.FLOAT32: "float32", arrow.FLOAT64: "float64",
	arrow.INT8: "int8", arrow.INT16: "int16", arrow.INT32: "int32", arrow.INT64: "int64",
	arrow.UINT8: "uint8", arrow.UINT16: "uint16", arrow.UINT32: "uint32", arrow.UINT64: "uint64",
	arrow.STRING: probe.String, arrow.LARGE_STRING: probe.String, arrow.STRING_VIEW: probe.String,
	arrow.BINARY: probe.Bytes, arrow.LARGE_BINARY: probe.Bytes, arrow.BINARY_VIEW: probe.Bytes, arrow.FIXED_SIZE_BINARY: probe.Bytes,
	arrow.DATE32: probe.Date, arrow.DATE64: probe.Date, arrow.TIMESTAMP: probe.Time,
	arrow.DURATION: probe.Duration, arrow.TIME32: probe.Duration, arrow.TIME64: probe.Duration,
	arrow.STRUCT: probe.Struct, arrow.MAP: probe.Map, arrow.LIST: probe.List, arrow.LARGE_LIST: probe.List, arrow.FIXED_SIZE_LIST: probe.List,
}

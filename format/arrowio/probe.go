package arrowio

import (
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/plan"
	"fletch/format/internal/input"
	"fletch/internal/probe"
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
	f.source, f.mem.hold = &source{File: opened, size: r.File.Size, alloc: &f.mem}, input.NewHold(r)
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
		d.Fields = append(d.Fields, c.described(func(c *column) bool { return nulls[c] || c.Nullable && (d.Estimated || d.Rows == 0) }))
	}
	return nil
}

func (p part) noteNulls(in map[*column]bool) {
	in[p.column] = in[p.column] || p.nulls != 0
	for _, inner := range p.inner {
		inner.noteNulls(in)
	}
}

// described returns the field of a column, in which only what may have nulls is nullable. Dictionaries are not read, so they may have some.
func (c *column) described(hasNulls func(*column) bool) arrow.Field {
	f := c.Field
	if c.values != nil {
		return f
	}
	inner := make([]arrow.Field, len(c.inner))
	for i := range inner {
		inner[i] = c.inner[i].described(hasNulls)
	}
	switch f.Nullable = hasNulls(c); f.Type.ID() {
	case arrow.STRUCT:
		f.Type = arrow.StructOf(inner...)
	case arrow.LIST, arrow.LARGE_LIST, arrow.FIXED_SIZE_LIST:
		f.Type = arrow.ListOfField(inner[0])
	case arrow.MAP:
		entry := inner[0].Type.(*arrow.StructType)
		m := arrow.MapOf(entry.Field(0).Type, entry.Field(1).Type)
		m.SetItemNullable(entry.Field(1).Nullable)
		f.Type = m
	}
	return f
}

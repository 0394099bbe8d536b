package arrowio

import (
	"cmp"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/arrowconv"
	"fletch/format/internal/cast"
	"fletch/format/internal/input"
	"fletch/internal/base/data/arrowmeta"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Open implements probe.Format.
func (*options) Open(r *probe.Request) (engine.Reader, error) {
	return newReader(r.Schema, plan.Split{Files: r.Files()}, &settings{ctx: r.Context, memory: r, start: probe.Lazily[result], reject: r.Reject}), nil
}

// Describe implements probe.Columnar. Only the header of each batch says how many rows and nulls it has.
func (*options) Describe(r *probe.Request, batches int) (d probe.Description, err error) {
	opened, err := provider.OpenRange(r.Context, r.File)
	if err != nil {
		return d, err
	}
	f := &file{ctx: r.Context, in: r.File, schema: arrow.NewSchema(nil, nil), sample: newSampler(plan.Split{})}
	f.opened, f.storedFile = opened, &storedFile{ReaderAt: opened, size: r.File.Size, alloc: &f.mem}
	f.mem.hold = input.NewHold(r)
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
	unended := f.in.DamagedAt == probe.Unended
	d.Estimated = unended
	for ; ; f.index++ {
		f.mem.begin()
		m, _, err := f.find()
		if errors.Is(err, io.EOF) || unended && (errors.Is(err, errIncomplete) || f.index == batches) {
			break
		}
		if err != nil {
			return err
		}
		if f.index == batches {
			d.Estimated = true
			d.Rows = int64(float64(d.Rows) * float64(f.size) / float64(f.at))
			break
		}
		d.Rows, f.at = d.Rows+max(m.Header.GetInt64Slot(arrowmeta.SlotBatchRows, 0), 0), m.end
		l := newLayout(m.Header, m.end-m.body)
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
	natural := probe.Type(cast.TypeOf(c.Type).Natural())
	d := &probe.Column{Name: c.Name, Type: cmp.Or(goTypes[c.Type.ID()], natural), Optional: hasNulls(c), Stored: c.Type.Name()}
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

// goTypes has the types that package cast does not know, and DATE64, which it takes for a timestamp.
var goTypes = map[arrow.Type]probe.Type{
	arrow.NULL: probe.Null, arrow.DATE64: probe.Date,
	arrow.STRUCT: probe.Struct, arrow.MAP: probe.Map, arrow.LIST: probe.List, arrow.LARGE_LIST: probe.List, arrow.FIXED_SIZE_LIST: probe.List,
}

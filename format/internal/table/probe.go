package table

import (
	"context"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Probe reads the metadata of the snapshot that the options select. Its Snapshot.Scan is called several times.
func Probe(ctx context.Context, name string, format Format, o *Options) (_ *probe.Snapshot, err error) {
	if o.Err != nil {
		return nil, Errorf("%w", o.Err)
	}
	snapshot, err := checked(format(ctx, name, ""))
	if err != nil {
		return nil, named(name, err)
	}
	scan := &Scan{options: o}
	files, err := scan.run(ctx, snapshot)
	if err != nil {
		return nil, named(name, err)
	}
	out := &probe.Snapshot{ID: snapshot.ID, Files: len(files), Format: probed{name, snapshot, o}}
	out.Columns, out.Assumption = describe(snapshot.Schema.Fields), scan.assumption
	for _, f := range files {
		if out.Rows, out.Bytes = out.Rows+max(f.Rows, 0), out.Bytes+f.Size; f.Vector != nil && f.Rows >= 0 {
			out.Rows -= f.Vector.Rows
		}
		out.Estimated = out.Estimated || f.Rows < 0 || len(f.Positions)+len(f.Shared) > 0
	}
	return out, nil
}

// goTypes has the type that reads each kind.
var goTypes = [...]probe.Type{
	Null: probe.Null, Bool: probe.Bool, Int8: "int8", Int16: "int16", Int32: "int32", Int64: probe.Int, Float32: "float32", Float64: probe.Float,
	Decimal: probe.Decimal, Date: probe.Date, Time: probe.Duration, Timestamp: probe.Time, TimestampNanos: probe.Time,
	String: probe.String, Binary: probe.Bytes, Fixed: probe.Bytes, UUID: probe.String,
	Variant: probe.Any, Struct: probe.Struct, List: probe.List, Map: probe.Map,
}

func describe(fields []*Field) (columns []*probe.Column) {
	for _, f := range fields {
		c := &probe.Column{Name: f.Name, Type: goTypes[f.Kind], Optional: !f.Required, Places: int(f.Scale), Inner: describe(f.Fields), Stored: f.Type}
		if f.Unsupported != "" {
			c.Type, c.Unreadable = "", "it "+f.Unsupported
		}
		columns = append(columns, c)
	}
	return columns
}

// probed implements probe.Format.
type probed struct {
	name     string
	snapshot *Snapshot
	options  *Options
}

func (p probed) Open(r *probe.Request) (engine.Reader, error) {
	s := &tableSource{options: p.options, records: r.Schema}
	l, files, err := s.plan(r.Context, p.snapshot, &Scan{options: p.options})
	if err != nil {
		return nil, named(p.name, err)
	}
	env := tablescan.Env{
		Context: r.Context, Task: r, Start: probe.Lazily[[]byte], Share: func() int64 { return probe.Share }, Warn: func(string) {}, Reject: r.Reject,
	}
	scanner := s.scannerFor(l.Schema)
	open := func(files ...plan.FileRange) *reader { return newReader(env, l, scanner, plan.Split{Files: files}) }
	return &fileByFile{open(), files, open}, nil
}

// fileByFile reads each file as a split of its own, so that the first rows of a table do not wait for all its deletes.
type fileByFile struct {
	*reader
	rest []plan.FileRange
	open func(...plan.FileRange) *reader
}

func (f *fileByFile) Next() (arrow.Record, error) {
	for {
		rec, err := f.reader.Next()
		if err != io.EOF || len(f.rest) == 0 { //nolint:errorlint // see engine.Reader
			return rec, err
		}
		err = f.Close()
		if f.reader, f.rest = f.open(f.rest[0]), f.rest[1:]; err != nil {
			return nil, err
		}
	}
}

package csvio

import (
	"cmp"
	"io"
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/text/encoding"

	"fletch/engine"
	"fletch/format/internal/filename"
	"fletch/format/internal/form"
	"fletch/format/internal/input"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Read returns the records of the CSV files that a pattern names: a path, a directory (all files below it) or a glob,
// in which ** matches any directories. Records come in the order of the files' names. Only the columns that T names are
// read. A field that does not fit its column's type fails the job, and so does a record longer than --max-line, unless
// --max-failed-records quarantines the record.
func Read[T any](job *engine.Job, pattern string, options ...Option) engine.Dataset[T] {
	return engine.From(job, engine.Source[T](newSource(reflect.TypeFor[T](), pattern, options)))
}

func newSource(typ reflect.Type, pattern string, set []Option) form.Source {
	o := newOptions(pattern, set)
	in := form.Source{Op: "csvio.Read", Input: plan.Input{Patterns: []string{pattern}}, Options: o.signature(), Verify: input.Verify, Err: o.Err}
	var columns *arrow.Schema
	var l *layout
	codec, err := form.Read(typ, &in, set)
	if err == nil { // else From says why T is not supported
		columns = filename.Without(codec.Schema(), source.FileNameField(set...))
		l, err = layoutOf(columns)
		in.Err = cmp.Or(in.Err, err)
	}
	known := new(quoteless)
	in.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		if err != nil {
			return nil, err
		}
		if r := probe.Specimen(t, split, columns); r != nil {
			return o.Open(r)
		}
		return newReader(split.Files, columns, l, settings{
			options: o, ctx: t.Context(), maxLine: t.MaxLine(), sample: t.Sampled(), memory: t,
			start: input.ReadAhead[chunk](t.Coroutine()), do: t.Do, alive: t.Alive, reject: t.Reject, long: input.RejectLong(t), quoteless: known,
			onComment: func() { t.Warn(o.commentWarning()) },
		}), nil
	}
	if o.codePage != nil { // the reader decodes the fields
		set = append(slices.Clip(set), source.EncodedAs(encoding.Nop))
	}
	return source.Apply(in, set...)
}

// Write makes dir a directory of CSV files, part-00000.csv and so on, each with a header. If two columns have the same
// name, Job.Err reports it.
func Write[T any](in engine.Dataset[T], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: those of package sink, and WriteDelimiter, WriteNoHeader, WriteNull,
// WriteByteOrderMark and InertFormulas. A job can append to an output only with the first four as they were before.
func WriteWith[T any](in engine.Dataset[T], dir string, options ...sink.Option) {
	engine.To(in, engine.Sink[T](newSink(reflect.TypeFor[T](), dir, options)))
}

func newSink(typ reflect.Type, dir string, options []sink.Option) form.Sink {
	d, invalid := newDialect(options)
	out := form.Sink{Op: writeOp, Location: plan.Location{Path: dir, Suffix: d.suffix()}, Err: invalid}
	codec, err := form.Write(typ, &out, options)
	out.Open = func(_ *engine.Task, w io.Writer) (engine.Writer, error) {
		return newWriter(sink.Columns(codec.Schema(), options...), d, w)
	}
	if err != nil || out.Err != nil {
		return sink.Apply(out, options...)
	}
	encoder, err := newRowEncoder(sink.Columns(codec.Schema(), options...), d)
	if err != nil {
		out.Err = err
		return sink.Apply(out, options...)
	}
	out.Location.Dialect = d.describe(encoder.names())
	if out.Location.Members != nil { // as in the header, which different types may share
		out.Location.Members = nil
		for _, name := range encoder.names() {
			out.Location.Members = append(out.Location.Members, name+":")
		}
	}
	return sink.Apply(out, options...)
}

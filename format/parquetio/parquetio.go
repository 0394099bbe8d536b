package parquetio

import (
	"cmp"
	"fmt"
	"io"
	"reflect"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/filename"
	"fletch/format/internal/form"
	"fletch/format/internal/input"
	"fletch/format/internal/writecheck"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Read returns the records of the Parquet files that a pattern names: a path, a directory (all files below it) or a glob, in which ** matches
// any directories. Records come in the order of the files' names. Only the columns that T names are read; to count rows, read struct{}.
func Read[T any](job *engine.Job, pattern string, options ...Option) engine.Dataset[T] {
	return form.Scan[T](job, newSource(reflect.TypeFor[T](), pattern, options), newOptions(options).conditions, options)
}

func newSource(typ reflect.Type, pattern string, set []Option) form.Source {
	o := newOptions(set)
	in := form.Source{Op: "parquetio.Read", Input: plan.Input{Patterns: []string{pattern}, Cut: plan.CutBlocks}, Err: o.err}
	in.Conditions, in.Options = len(o.conditions.Parts), fmt.Sprint(o.partial, o.conditions.Signature())
	codec, err := form.Read(typ, &in, set)
	var columns *arrow.Schema
	if field := source.FileNameField(set...); err == nil {
		columns = filename.Without(codec.Schema(), field)
		in.Err = cmp.Or(in.Err, checkTextOrder(columns, o.conditions), checkFileName(codec.Schema(), field, o.conditions))
		in.Err = cmp.Or(in.Err, form.CheckConditions(o.conditions, source.IsNatural(set...)))
	}
	footers := newFooters()
	in.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		if err != nil {
			return nil, err
		}
		if r := probe.Specimen(t, split, columns); r != nil {
			return (&options{partial: o.partial}).Open(r)
		}
		return newReader(&taskEnv{
			ctx: t.Context(), start: input.ReadAhead[[]byte](t.Coroutine()), memory: newMemoryAccount(t, t.Share), footers: footers,
			warn: t.Warn, warnIfAll: t.WarnIfAll, reject: t.Reject, dictionaries: true,
		}, columns, o, split), nil
	}
	return source.Apply(in, set...)
}

// Write makes dir a directory of Parquet files, part-00000.parquet and so on.
func Write[T any](in engine.Dataset[T], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: Nanoseconds, AsBytes, AsList, and those of package sink except Zstd and Gzip.
func WriteWith[T any](in engine.Dataset[T], dir string, options ...sink.Option) {
	engine.To(in, engine.Sink[T](newSink(reflect.TypeFor[T](), dir, options)))
}

func newSink(typ reflect.Type, dir string, options []sink.Option) form.Sink {
	out := form.Sink{Op: writeOp, Location: plan.Location{Path: dir, Suffix: ".parquet"}}
	codec, err := form.Write(typ, &out, options)
	unit := timeNanos(options)
	var columns *writecheck.Output
	if err == nil { // otherwise To says why T is not supported
		rules := []*writecheck.Rule{writecheck.UTF8, writecheck.UniqueKeys}
		columns, err = writecheck.NewOutput(writeOp, dir, codec.Schema(), options, rules...)
		out.Err = err
	}
	if err == nil {
		_, _, out.Err = schemaOf(columns.Schema, unit)
		out.Check = columns.Refuse
	}
	out.Open = func(t *engine.Task, to io.Writer) (engine.Writer, error) {
		w, err := newWriter(columns.Schema, unit, to)
		if err != nil {
			return nil, err
		}
		w.check = func(rec arrow.Record) { columns.Check(rec, t.Warn) }
		return w, nil
	}
	return sink.ApplyPacked(out, options...)
}

package arrowio

import (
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
	"fletch/internal/base/plan/where"
	"fletch/internal/driver/probe"
)

// Read returns the records of the Arrow files and streams that the patterns name. Each pattern is a path, a directory (all
// files below it) or a glob, in which ** matches any directories. Records come in the order of the files' names.
func Read[T any](job *engine.Job, patterns ...string) engine.Dataset[T] {
	return form.Scan[T](job, newSource(reflect.TypeFor[T](), patterns, nil), where.Tree{}, []Option(nil))
}

// Option configures how ReadWith reads files. The format has only the options of package source.
type Option = source.OptionOf[options]

type options struct{}

// ReadWith is Read with options: see package source.
func ReadWith[T any](job *engine.Job, pattern string, set ...Option) engine.Dataset[T] {
	return form.Scan[T](job, newSource(reflect.TypeFor[T](), []string{pattern}, set), where.Tree{}, set)
}

func newSource(typ reflect.Type, patterns []string, set []Option) form.Source {
	in := form.Source{Op: "arrowio.Read", Input: input.Of(patterns, plan.CutBlocks)}
	codec, err := form.Read(typ, &in, set)
	in.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		if err != nil {
			return nil, err
		}
		columns := filename.Without(codec.Schema(), source.FileNameField(set...))
		if r := probe.Specimen(t, split, columns); r != nil {
			return new(options).Open(r)
		}
		return newReader(columns, split, &settings{
			ctx: t.Context(), memory: t, start: input.ReadAhead[result](t.Coroutine()), reject: t.Reject, warn: t.WarnIfAll,
		}), nil
	}
	return source.Apply(in, set...)
}

// Write makes dir a directory of Arrow files, part-00000.arrow and so on.
func Write[T any](in engine.Dataset[T], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: AsBytes, and those of package sink except Zstd and Gzip. The files are not compressed.
func WriteWith[T any](in engine.Dataset[T], dir string, options ...sink.Option) {
	engine.To(in, engine.Sink[T](newSink(reflect.TypeFor[T](), dir, options)))
}

func newSink(typ reflect.Type, dir string, options []sink.Option) form.Sink {
	out := form.Sink{Op: writeOp, Location: plan.Location{Path: dir, Suffix: ".arrow"}}
	codec, err := form.Write(typ, &out, options)
	var columns *writecheck.Output
	if err == nil { // otherwise To says why T is not supported
		columns, out.Err = writecheck.NewOutput(writeOp, dir, codec.Schema(), options, writecheck.UTF8)
	}
	out.Open = func(t *engine.Task, to io.Writer) (engine.Writer, error) {
		w, err := newWriter(columns.Schema, to)
		w.check = func(rec arrow.Record) { columns.Check(rec, t.Warn) }
		return w, err
	}
	return sink.ApplyPacked(out, options...)
}

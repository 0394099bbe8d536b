package parquetio

import (
	"cmp"
	"io"

	"fletch/engine"
	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/format/internal/dirs"
	"fletch/format/internal/input"
	"fletch/format/sink"
)

// Read returns the records of the Parquet files that a pattern names: a path, a directory (all files below it) or a glob, in which ** matches
// any directories. Records come in the order of the files' names. Only the columns that T names are read.
func Read[T any](job *engine.Job, pattern string, options ...Option) engine.Dataset[T] {
	o := newOptions(pattern, options)
	source := engine.Source[T]{Op: "parquetio.Read", Input: plan.Input{Patterns: o.Patterns, Cut: plan.CutBlocks, Where: o.Directories}, Err: o.Err}
	codec, err := batch.CodecOf[T]()
	if err == nil && codec.Schema().NumFields() == 0 { // From says why T is not supported
		source.Err = cmp.Or(source.Err, errNoColumns)
	}
	source.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		if err != nil {
			return nil, err
		}
		files, err := dirs.Choose(split.Files, o.Directories)
		if err != nil {
			return nil, err
		}
		split.Files = files
		return newReader(&taskEnv{
			ctx: t.Context(), start: input.ReadAhead[[]byte](t.Coroutine()), memory: &memoryAccount{hold: input.NewHold(t)}, reject: t.Reject,
		}, codec.Schema(), o, split), nil
	}
	return engine.From(job, source)
}

// Write makes dir a directory of Parquet files, part-00000.parquet and so on.
func Write[T any](in engine.Dataset[T], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: Nanoseconds, and those of package sink except Zstd and Gzip.
func WriteWith[T any](in engine.Dataset[T], dir string, options ...sink.Option) {
	out := engine.Sink[T]{Op: writeOp, Location: plan.Location{Path: dir, Suffix: ".parquet"}}
	unit := timeNanos(options)
	out.Open = func(t *engine.Task, w io.Writer) (engine.Writer, error) {
		codec, err := batch.CodecOf[T]()
		if err != nil {
			return nil, err
		}
		return newWriter(sink.Columns(codec.Schema(), options...), unit, w, t)
	}
	if codec, err := batch.CodecOf[T](); err == nil {
		_, out.Err = schemaOf(sink.Columns(codec.Schema(), options...), unit)
	}
	engine.To(in, sink.ApplyPacked(out, options...))
}

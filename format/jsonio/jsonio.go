package jsonio

import (
	"io"
	"reflect"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/format/internal/dirs"
	"fletch/format/internal/input"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
	"fletch/format/sink"
)

// Read returns the records of the JSON files that the patterns name. Each pattern is a path, a directory (all files below
// it) or a glob, in which ** matches any directories. Records come in the order of the files' names. A record that does not
// fit T fails the job, unless --max-failed-records quarantines it. A record longer than --max-line always fails the job.
func Read[T any](job *engine.Job, patterns ...string) engine.Dataset[T] {
	return read[T](job, &options{Selection: dirs.Selection{Patterns: patterns}})
}

// ReadWith is Read with options.
func ReadWith[T any](job *engine.Job, pattern string, set ...Option) engine.Dataset[T] {
	o := &options{Selection: dirs.Selection{Patterns: []string{pattern}}}
	for _, option := range set {
		option(o)
	}
	return read[T](job, o)
}

func read[T any](job *engine.Job, o *options) engine.Dataset[T] {
	from := input.Of(o.Patterns, plan.CutText)
	from.Where, from.TablesAsFiles = o.Directories, o.TablesAsFiles
	codec, err := batch.CodecOf[T]() // From says what is wrong with T
	from.Multiline = err == nil && mayBeMultiline(codec.Schema(), isScalar(codec.Schema(), reflect.TypeFor[T]()))
	if len(o.path) > 0 {
		from.Cut, from.Multiline = plan.CutNever, false
	}
	return engine.From(job, engine.Source[T]{
		Op:    "jsonio.Read",
		Input: from,
		Err:   o.Err,
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			if err != nil {
				return nil, err
			}
			files, err := dirs.Choose(split.Files, o.Directories, codec.Schema())
			if err != nil {
				return nil, err
			}
			return newReader(files, codec.Schema(), isScalar(codec.Schema(), reflect.TypeFor[T]()), &settings{
				ctx: t.Context(), maxLine: t.MaxLine(), sample: t.Sampled(), path: o.path, memory: t,
				start: input.ReadAhead[lines.Block](t.Coroutine()), do: t.Do, alive: t.Alive, reject: t.Reject, warn: t.WarnIfAll,
			}), nil
		},
	})
}

// Write makes dir a directory of JSON Lines files, part-00000.jsonl and so on.
func Write[T any](in engine.Dataset[T], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: see package sink.
func WriteWith[T any](in engine.Dataset[T], dir string, options ...sink.Option) {
	engine.To(in, sink.Apply(engine.Sink[T]{
		Op:       "jsonio.Write",
		Location: plan.Location{Path: dir, Suffix: ".jsonl"},
		Open: func(_ *engine.Task, w io.Writer) (engine.Writer, error) {
			codec, err := batch.CodecOf[T]()
			if err != nil {
				return nil, err
			}
			return newWriter(sink.Columns(codec.Schema(), options...), isScalar(codec.Schema(), reflect.TypeFor[T]()), w), nil
		},
	}, options...))
}

// isScalar distinguishes records of one value from structs. The only column of a scalar is named "value". A struct's
// column has that name only if a tag gives it.
func isScalar(schema *arrow.Schema, t reflect.Type) bool {
	if schema.NumFields() != 1 || schema.Field(0).Name != "value" {
		return false
	}
	if t.Kind() != reflect.Struct {
		return true
	}
	for f := range t.Fields() {
		if f.Tag.Get("fletch") == "value" {
			return false
		}
	}
	return true // a time or an Optional
}

// mayBeMultiline reports whether a file may be one array of records. If the records are themselves arrays, it is the first of them.
func mayBeMultiline(schema *arrow.Schema, scalar bool) bool {
	return !scalar || !isList(schema.Field(0))
}

// isList reports whether the values of a column are arrays, or may be.
func isList(f arrow.Field) bool {
	if inner, ok := jsontext.Boxed(f); ok {
		return isList(inner)
	}
	_, ok := f.Type.(arrow.ListLikeType)
	return ok
}

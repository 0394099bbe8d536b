package jsonio

import (
	"cmp"
	"fmt"
	"io"
	"reflect"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/filename"
	forms "fletch/format/internal/form"
	"fletch/format/internal/input"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
	"fletch/format/internal/writecheck"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Read returns the records of the JSON files that the patterns name. Each pattern is a path, a directory (all files below
// it) or a glob, in which ** matches any directories. Records come in the order of the files' names. A record that does not
// fit T or is longer than --max-line fails the job, unless --max-failed-records quarantines it.
func Read[T any](job *engine.Job, patterns ...string) engine.Dataset[T] {
	return engine.From(job, engine.Source[T](newSource(reflect.TypeFor[T](), patterns, nil)))
}

// ReadWith is Read with options: RecordsAt, and those of package source.
func ReadWith[T any](job *engine.Job, pattern string, set ...Option) engine.Dataset[T] {
	return engine.From(job, engine.Source[T](newSource(reflect.TypeFor[T](), []string{pattern}, set)))
}

// Option configures how ReadWith reads files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct {
	path []string
}

// ReadsText makes the format take source.Encoding.
func (*options) ReadsText() {}

// RecordsAt reads the elements of an array within an object: RecordsAt("Records") for {"Records": [...]}, and
// RecordsAt("data", "items") for {"data": {"items": [...]}}. The array may have any size. Other members are skipped,
// and null holds no records. A file may have several such objects, and arrays of them where the path expects one. The
// names must match exactly. An object that lacks one is a failed record. One task reads all of a file.
//
// --max-line limits only the elements. A truncated object yields its complete records, and a failed one.
func RecordsAt(name string, more ...string) Option {
	return source.Own(func(o *options) { o.path = append([]string{name}, more...) })
}

func newSource(typ reflect.Type, patterns []string, set []Option) forms.Source {
	o, natural := &options{}, source.IsNatural(set...)
	source.Configure(o, set...)
	from := input.Of(patterns, plan.CutText)
	codec, err := forms.ReadJSON(typ, natural) // From says what is wrong with T
	advice := forms.AdviceForJSON(codec)
	codec, wrong := source.Codec(codec, set...)
	var members []arrow.Field
	var arrays bool
	if err == nil {
		members, arrays = shapeOf(codec, typ)
	}
	from.Multiline = err == nil && !arrays
	if len(o.path) > 0 {
		from.Cut, from.Multiline = plan.CutNever, false
	}
	return source.Apply(forms.Source{
		Op:      "jsonio.Read",
		Input:   from,
		Codec:   codec,
		Verify:  input.Verify,
		Options: fmt.Sprintf("%q %t", o.path, natural),
		Advice:  advice,
		Err:     cmp.Or(forms.Mistake(typ, err), wrong),
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			columns := filename.Without(codec.Schema(), source.FileNameField(set...))
			if r := probe.Specimen(t, split, columns); r != nil {
				r.Scalar, r.Arrays = codec.Scalar(), arrays
				return o.Open(r)
			}
			return newReader(split.Files, columns, codec.Scalar(), &settings{
				ctx: t.Context(), maxLine: t.MaxLine(), sample: t.Sampled(), path: o.path, arrays: arrays, members: members, memory: t,
				start: input.ReadAhead[lines.Block](t.Coroutine()), do: t.Do, alive: t.Alive, reject: t.Reject, long: input.RejectLong(t),
				warn: t.WarnIfAll, stop: t.FailIfAll,
			}), nil
		},
	}, set...)
}

// Write makes dir a directory of JSON Lines files, part-00000.jsonl and so on.
func Write[T any](in engine.Dataset[T], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: see package sink.
func WriteWith[T any](in engine.Dataset[T], dir string, options ...sink.Option) {
	engine.To(in, engine.Sink[T](newSink(reflect.TypeFor[T](), dir, options)))
}

func newSink(typ reflect.Type, dir string, options []sink.Option) forms.Sink {
	out := forms.Sink{Op: "jsonio.Write", Location: plan.Location{Path: dir, Suffix: ".jsonl"}}
	codec, err := forms.WriteJSON(typ, options, sink.Apply(out, options...).Location.By) // To says what is wrong with T
	out.Codec = codec
	out.Err = forms.Mistake(typ, err)
	if err == nil {
		var columns *writecheck.Output
		columns, out.Err = writecheck.NewOutput(out.Op, dir, codec.Schema(), options, writecheck.JSON)
		out.Check = columns.Refuse
		forms.SetMembers(&out, options)
	}
	out.Open = func(_ *engine.Task, w io.Writer) (engine.Writer, error) {
		schema := sink.Columns(codec.Schema(), options...)
		return newWriter(schema, codec.Scalar() || schema.HasField(forms.Whole), w), nil
	}
	return sink.Apply(out, options...)
}

// shapeOf returns the members of a struct that a method reads, and whether records may be arrays. An array at the beginning of a file is
// then the first record, and not all.
func shapeOf(codec *batch.RowCodec, t reflect.Type) (members []arrow.Field, arrays bool) {
	if !codec.Scalar() {
		return nil, false
	}
	value := codec.Schema().Field(0)
	if jsontext.Marked(value, convert.Raw) {
		return forms.Shape(t)
	}
	list, ok := jsontext.Unboxed(value).Type.(arrow.ListLikeType)
	return nil, ok && !jsontext.IsObject(list)
}

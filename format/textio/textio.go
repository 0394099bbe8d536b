package textio

import (
	"errors"
	"io"
	"reflect"

	"fletch/engine"
	"fletch/format/internal/filename"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Read returns the lines of the files that the patterns name. Each pattern is a path, a directory (all files below it)
// or a glob, in which ** matches any directories. Lines come in the order of the files' names. A line longer than
// --max-line fails the job, unless --max-failed-records quarantines it.
func Read(job *engine.Job, patterns ...string) engine.Dataset[string] {
	return read(job, patterns, nil)
}

// Option configures how ReadWith and ReadLinesWith read files. The format has only the options of package source.
type Option = source.OptionOf[options]

type options struct{}

// ReadsText makes the format take source.Encoding.
func (*options) ReadsText() {}

// ReadWith is Read with options: see package source.
func ReadWith(job *engine.Job, pattern string, set ...Option) engine.Dataset[string] {
	return read(job, []string{pattern}, set)
}

func read(job *engine.Job, patterns []string, set []Option) engine.Dataset[string] {
	in := newSource("textio.Read", patterns, func(r *reader) engine.Reader { return r })
	if source.FileNameField(set...) != "" {
		in.Err = errors.New("a string has no field for source.FileName: use textio.ReadLinesWith, whose records have the field File")
	}
	return engine.From(job, source.Apply(engine.Source[string](in), set...))
}

// ReadLines is like Read, but also returns the file and offset of each line.
func ReadLines(job *engine.Job, patterns ...string) engine.Dataset[Line] {
	return readLines(job, patterns, nil)
}

// ReadLinesWith is ReadLines with options: see package source.
func ReadLinesWith(job *engine.Job, pattern string, set ...Option) engine.Dataset[Line] {
	return readLines(job, []string{pattern}, set)
}

func readLines(job *engine.Job, patterns []string, set []Option) engine.Dataset[Line] {
	in := newSource("textio.ReadLines", patterns, func(r *reader) engine.Reader { return lineReader{r} })
	in.Err = filename.Add(&in, reflect.TypeFor[Line](), "file")
	in.Options = "" // the name is no option here, and checkpoints depend on this text
	return engine.From(job, source.Apply(engine.Source[Line](in), set...))
}

// newSource returns a source of lines. as turns the reader into one of its records.
func newSource(op string, patterns []string, as func(*reader) engine.Reader) engine.Source[struct{}] {
	return engine.Source[struct{}]{
		Op:     op,
		Input:  input.Of(patterns, plan.CutText),
		Verify: input.Verify,
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			if r := probe.Specimen(t, split, nil); r != nil {
				return as(newProbeReader(r)), nil
			}
			r := newReader(t.Context(), split.Files, t.MaxLine(), t, input.ReadAhead[lines.Block](t.Coroutine()))
			r.lines.Long = input.RejectLong(t)
			return as(r), nil
		},
	}
}

// Write makes dir a directory of text files, part-00000.txt and so on, with one line for each record. A record that
// contains a newline fails the job, because it would be read back as two records. Reading the files back drops a carriage
// return at the end of a record, and a byte order mark at its beginning.
func Write(in engine.Dataset[string], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: see package sink.
func WriteWith(in engine.Dataset[string], dir string, options ...sink.Option) {
	engine.To(in, sink.Apply(engine.Sink[string]{
		Op:       "textio.Write",
		Location: plan.Location{Path: dir, Suffix: ".txt"},
		Open:     func(_ *engine.Task, w io.Writer) (engine.Writer, error) { return newWriter(w), nil },
	}, options...))
}

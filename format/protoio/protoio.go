// Package protoio reads and writes files of length-delimited Protocol Buffers messages: each message follows its
// length, as a varint. Go's package protodelim, Java's writeDelimitedTo and C++'s SerializeDelimitedToOstream write
// such files.
//
// Records are pointers to generated messages, such as *pb.Order. Importing this package has the effect of importing
// engine/protobuf, so they can pass through all operators. Unknown fields are kept, and required fields are not
// checked.
//
// # Bad messages and damage
//
// A message that can't be decoded, or is longer than --max-line, fails the job with its file and offset, unless
// --max-failed-records quarantines it. The quarantine has its bytes in base64, up to 3 KiB of them.
//
// The format has no checksums and no marks between messages, so everything after a wrong length is misread. Read
// therefore goes on after a malformed or overlong message only if the file ends there, or if the next message is
// well-formed and begins with a field of the record type. Otherwise the file counts as damaged from the bad message on.
// It is also damaged if it ends within a message, or has a long run of zeros: see EmptyMessages. --max-failed-records
// quarantines a damaged file as a whole, unless source.KeepBeforeDamage is given.
//
// Read can't notice damage that leaves valid messages, nor a file that was cut between two of them. Compressed files
// have checksums, which show both. Nor do the files name their type: messages of another type may decode as unknown
// fields.
//
// # Large files
//
// One task reads and decodes all of a file, because only the earlier lengths show where a message begins. To use
// several cores, keep the messages in several files, as Write does.
package protoio

import (
	"cmp"
	"errors"
	"io"
	"reflect"

	"google.golang.org/protobuf/proto"

	"fletch/engine"
	_ "fletch/engine/protobuf" // makes messages records
	"fletch/format/internal/form"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
)

// Option configures how Read reads files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct{ emptyMessages bool }

// EmptyMessages declares that the files have runs of messages without any field, each of which is one zero byte.
// Without it, 512 of them in a row count as damage, because an unfinished download or a crash leaves such zeros. So
// does a file in which they precede every other message as if its length had four bytes. The outputs of Write don't
// need the option: Read checks such a part against the checksum in their manifest.
func EmptyMessages() Option { return source.Own(func(o *options) { o.emptyMessages = true }) }

// Read returns the messages of the files that a pattern names: a path, a directory (all files below it) or a glob, in
// which ** matches any directories. Messages come in the order of the files' names. Files may be compressed.
func Read[M proto.Message](job *engine.Job, pattern string, options ...Option) engine.Dataset[M] {
	return engine.From(job, engine.Source[M](newSource(reflect.TypeFor[M](), pattern, options)))
}

func newSource(typ reflect.Type, pattern string, set []Option) form.Source {
	var o options
	source.Configure(&o, set...)
	wire, err := newWireForm(typ)
	in := form.Source{
		Op: "protoio.Read",
		// Multiline makes the planner estimate the plain size of compressed files.
		Input: plan.Input{Patterns: []string{pattern}, Cut: plan.CutNever, Multiline: true},
		Codec: wire.codec,
		Err:   err,
	}
	if o.emptyMessages {
		in.Options = "empty messages"
	}
	if source.FileNameField(set...) != "" {
		in.Err = cmp.Or(err, errors.New("a message has no field for the name of its file: leave out source.FileName"))
	}
	in.Verify = func(t *engine.Task, file plan.FileRange) error {
		file.Encoding = input.Binary
		return input.Verify(t, file)
	}
	in.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		config := lines.Config{
			Context: t.Context(), Chunk: lines.ChunkBytes, MaxLine: t.MaxLine(), Memory: t,
			Start: input.ReadAhead[lines.Block](t.Coroutine()),
		}
		trusts := func(file plan.FileRange) (bool, error) {
			if o.emptyMessages {
				return true, nil
			}
			return isIntactPart(t, file)
		}
		return newReader(t, wire, newScanner(split.Files, config, wire.descriptor, trusts)), nil
	}
	return source.Apply(in, set...)
}

// isIntactPart reports whether Fletch has written a file, and nothing has changed it since.
func isIntactPart(t *engine.Task, file plan.FileRange) (bool, error) {
	isIntact := false
	err := t.Do(func() (err error) {
		isIntact, err = listing.IsIntactPart(t.Context(), file, t.Alive)
		return err
	})
	return err == nil && isIntact, err
}

// Write makes dir a directory of files of messages, part-00000.pb and so on. Equal messages have the same bytes in each
// run of one build of a job, also if they have maps. A nil message fails the job.
func Write[M proto.Message](in engine.Dataset[M], dir string) { WriteWith(in, dir) }

// WriteWith is Write with options: see package sink. It does not take sink.By, because a message is stored whole. A job
// can only append messages with the same full name as the earlier ones.
func WriteWith[M proto.Message](in engine.Dataset[M], dir string, options ...sink.Option) {
	engine.To(in, engine.Sink[M](newSink(reflect.TypeFor[M](), dir, options)))
}

func newSink(typ reflect.Type, dir string, options []sink.Option) form.Sink {
	wire, err := newWireForm(typ)
	out := form.Sink{
		Op:       "protoio.Write",
		Location: plan.Location{Path: dir, Suffix: ".pb"},
		Codec:    wire.codec,
		Err:      err,
		Open:     func(_ *engine.Task, w io.Writer) (engine.Writer, error) { return newWriter(w), nil },
	}
	if err == nil {
		out.Location.Dialect = "messages of the type " + string(wire.descriptor.FullName())
	}
	out = sink.Apply(out, options...)
	if len(out.Location.By) > 0 {
		out.Location.By = nil
		out.Err = errors.Join(out.Err, errors.New("messages are stored whole, so they have no columns "+
			"for directories: leave out sink.By, or write Parquet"))
	}
	return out
}

package source

import (
	"errors"
	"fmt"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/internal/dirs"
	"fletch/format/internal/filename"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// OptionOf is the type of the options of a format that has options of its own. F is the struct that these change. Such a format declares
//
//	type Option = source.OptionOf[settings]
type OptionOf[F any] func(*options)

// owns reports whether Own has got a function for this format.
func (OptionOf[F]) owns(set any) bool {
	_, ok := set.(func(*F))
	return ok
}

// Own returns an option that belongs to one format. Configure calls set.
func Own[F any](set func(*F)) OptionOf[F] {
	own := ownOption{set: set}
	runtime.Callers(2, own.callers[:])
	return func(o *options) { o.own = append(o.own, own) }
}

// ownOption is an option that Own has made.
type ownOption struct {
	set     any        // its func(*F)
	callers [3]uintptr // of Own, which may be a helper of the function that the job has called
}

// name returns the exported function that has made the option, such as csvio.Delimiter.
func (o ownOption) name() string {
	for frames := runtime.CallersFrames(o.callers[:]); ; {
		frame, more := frames.Next()
		name := path.Base(strings.ReplaceAll(frame.Function, "[...]", ""))
		if first, _ := utf8.DecodeRuneInString(name[strings.LastIndexByte(name, '.')+1:]); unicode.IsUpper(first) {
			return name
		}
		if !more {
			return "source.Own"
		}
	}
}

// Configure applies a format's own options to its settings, in their order. The format adds the settings that decide which records are
// read to engine.Source.Options.
func Configure[F any](settings *F, set ...OptionOf[F]) {
	for _, own := range newOptions(set).own {
		if change, ok := own.set.(func(*F)); ok { // Apply reports the others
			change(settings)
		}
	}
}

// IsNatural reports whether Natural is among the options. Apply leaves it to the format, as it does Column: see Codec.
func IsNatural[O ~Option](set ...O) bool { return newOptions(set).natural }

// FileNameField returns the argument of FileName, or "" if that is not among the options. The format should not read this field from its files.
func FileNameField[O ~Option](set ...O) string { return newOptions(set).fileName }

// Apply returns a source with the shared options. It is for formats, which pass the result to engine.From. The options have the type Option,
// or the format's OptionOf. An invalid option, or one that belongs to another format, is added to Err.
//
// InDirectories compares the name of a directory as a value of the field that s.Codec has for its column. Without a codec or such a
// field, the values of the condition decide whether NULL is a word, and whether a time is a day.
//
// FileName needs a reader with the method Place(row int) (file string, offset int64), and batches that each come from one file. They may
// have any values in the field's column, or lack it.
//
// # The reader
//
// The source's Open returns a reader of one split, with these methods:
//
//   - Next() (arrow.Record, error) returns a batch or io.EOF. It opens the split's Files with storage.OpenRange, blocks
//     only inside Task.Do, and collects records in a batch.Builder.
//   - Position(row int) string locates a row of the last batch, for messages.
//   - Close() error is called once, even after an error.
//   - BytesRead() int64 is optional, and feeds the progress and the summary.
//
// Pass an unparsable record to Task.Reject, and return an error unless it is quarantined. The task is retried unless
// the error has the class fault.Permanent. Return engine.Damaged for a truncated or corrupt file. If records precede
// their checksum, set engine.Source.Verify.
//
// Some options need the format's help. For [Column], read the columns of [Codec]. For [Natural], check [IsNatural]. For
// [Encoding], give your settings an empty method ReadsText(), and decode each file by its Encoding.
//
// # Options of your own
//
// Declare an option type, which accepts the shared options too:
//
//	type settings struct{ width int }
//
//	type Option = source.OptionOf[settings]
//
//	func Width(n int) Option { return source.Own(func(s *settings) { s.width = n }) }
//
// Let Read take ...Option, and fill its settings with [Configure]. Put every option that changes the records, including
// Natural, in engine.Source.Options, so that a resumed job does not use a stale checkpoint.
func Apply[T any, O ~Option](s engine.Source[T], set ...O) engine.Source[T] {
	format, _ := any(O(nil)).(owner)
	return engine.Source[T](newOptions(set).apply(engine.Source[struct{}](s), reflect.TypeFor[T](), format))
}

// owner is an OptionOf any format.
type owner interface {
	owns(set any) bool
	isText() bool
}

// apply is the part of Apply that is not generic. format is nil if the format has no options of its own.
func (o *options) apply(s engine.Source[struct{}], typ reflect.Type, format owner) engine.Source[struct{}] {
	s.Err = errors.Join(o.err, s.Err)
	for _, own := range o.own {
		if format == nil || !format.owns(own.set) {
			s.Err = errors.Join(s.Err, fmt.Errorf("%s has an option of another format: leave out %s", s.Op, own.name()))
		}
	}
	if len(o.columns) > 0 && s.Advice == "" {
		s.Advice = "source.Column has chosen some of the columns, so check its arguments too"
	}
	if s.Err == nil && o.ignoresColumns(s.Codec) {
		s.Err = fmt.Errorf("%s has no columns to choose from: leave out source.Column", s.Op)
	}
	if o.encoding != nil && (format == nil || !format.isText()) {
		s.Err = errors.Join(s.Err, fmt.Errorf("%s reads no text: leave out source.Encoding", s.Op))
	} else if o.encoding != nil && s.Open != nil {
		decode(&s, o.encoding)
	}
	if o.fileName != "" && s.Err == nil && s.Open != nil {
		s.Err = filename.Add(&s, typ, o.fileName)
	}
	s.KeepBeforeDamage = s.KeepBeforeDamage || o.keepBeforeDamage
	in := &s.Input
	in.Patterns, in.Where = slices.Concat(in.Patterns, o.patterns), slices.Concat(in.Where, o.directories)
	in.TablesAsFiles, in.OnlyNew = in.TablesAsFiles || o.tablesAsFiles, in.OnlyNew || o.onlyNew
	if len(o.directories) == 0 || s.Open == nil {
		return s
	}
	// The listing does not know the types of the fields, so it keeps some directories that do not match.
	open, schema := s.Open, arrow.NewSchema(nil, nil)
	if s.Codec != nil {
		schema = s.Codec.Schema()
	}
	s.Open = func(t *engine.Task, split plan.Split) (_ engine.Reader, err error) {
		if provider.HasSpecimen(t.Context()) { // its answer must hold for any directory
			return open(t, split)
		}
		if split.Files, err = dirs.Choose(split.Files, o.directories, schema); err != nil {
			return nil, err
		}
		return open(t, split)
	}
	if verify := s.Verify; verify != nil {
		s.Verify = func(t *engine.Task, file plan.FileRange) error {
			if chosen, err := dirs.Choose([]plan.FileRange{file}, o.directories, schema); err != nil || len(chosen) == 0 {
				return err
			}
			return verify(t, file)
		}
	}
	return s
}

package source

import (
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/plan"
	"fletch/format/internal/dirs"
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
	return func(o *options) { o.own = append(o.own, set) }
}

// Configure applies a format's own options to its settings, in their order. The format adds the settings that decide which records are
// read to engine.Source.Options.
func Configure[F any](settings *F, set ...OptionOf[F]) {
	for _, own := range newOptions(set).own {
		if change, ok := own.(func(*F)); ok { // Apply reports the others
			change(settings)
		}
	}
}

// IsNatural reports whether Natural is among the options. It is the only shared option that Apply leaves to the format.
func IsNatural[O ~Option](set ...O) bool { return newOptions(set).natural }

// Apply returns a source with the shared options. It is for formats, which pass the result to engine.From. The options have the type Option,
// or the format's OptionOf. An invalid option, or one that belongs to another format, is added to Err.
//
// InDirectories compares the name of a directory as a value of the field that s.Codec has for its column. Without a codec or such a
// field, the values of the condition decide whether NULL is a word, and whether a time is a day.
func Apply[T any, O ~Option](s engine.Source[T], set ...O) engine.Source[T] {
	format, _ := any(O(nil)).(owner)
	return engine.Source[T](newOptions(set).apply(engine.Source[struct{}](s), format))
}

// owner is an OptionOf any format.
type owner interface{ owns(set any) bool }

// apply is the part of Apply that is not generic. format is nil if the format has no options of its own.
func (o *options) apply(s engine.Source[struct{}], format owner) engine.Source[struct{}] {
	s.Err = errors.Join(o.err, s.Err)
	if slices.ContainsFunc(o.own, func(set any) bool { return format == nil || !format.owns(set) }) {
		s.Err = errors.Join(s.Err, fmt.Errorf("%s has an option of another format: leave it out", s.Op))
	}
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
		if split.Files, err = dirs.Choose(split.Files, o.directories, schema); err != nil {
			return nil, err
		}
		return open(t, split)
	}
	return s
}

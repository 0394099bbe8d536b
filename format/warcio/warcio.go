package warcio

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/format/source"
	"fletch/internal/base/plan"
)

// Option configures how Read reads files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct {
	types   []string // none: all
	lenient bool
	err     error
}

// recordTypes are those of the standard.
var recordTypes = []string{"warcinfo", "response", "resource", "request", "metadata", "revisit", "conversion", "continuation"}

// Types reads only the records of some types: "response" for the pages of a crawl, "conversion" for the texts of WET files, "metadata" for
// the JSON of WAT files. Other records are not copied, and may have any size. If no record has one of the types, the job warns.
func Types(types ...string) Option {
	return source.Own(func(o *options) {
		o.types = append(o.types, types...)
		if len(types) == 0 || slices.ContainsFunc(types, func(t string) bool { return !slices.Contains(recordTypes, t) }) {
			o.err = errors.Join(o.err, fmt.Errorf("warcio.Types has %q: choose among %s", types, strings.Join(recordTypes, ", ")))
		}
	})
}

// Lenient accepts records that would otherwise fail: one with an invalid WARC-Date gets a zero Date, and Content-Length
// counts even if the line ends after the content suggest that it is off.
func Lenient() Option { return source.Own(func(o *options) { o.lenient = true }) }

// Read returns the records of the files that the pattern names. The pattern is a path, a directory (all files below it) or a glob, in which
// ** matches any directories. Records come in the order of the files' names. A record whose content is longer than --max-line fails.
// So does one with a wrong Content-Length. If the job quarantines it, reading continues at the next record.
func Read(job *engine.Job, pattern string, set ...Option) engine.Dataset[Record] {
	o := &options{}
	source.Configure(o, set...)
	if source.FileNameField(set...) != "" {
		o.err = errors.Join(o.err, errors.New("a warcio.Record has the name in its field File: leave out source.FileName"))
	}
	signature := strings.Join(o.types, " ")
	if o.lenient {
		signature += " lenient"
	}
	return engine.From(job, source.Apply(engine.Source[Record]{
		Op:      "warcio.Read",
		Input:   plan.Input{Patterns: []string{pattern}, Cut: plan.CutNever, Multiline: true},
		Options: signature,
		Verify:  input.Verify,
		Err:     o.err,
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			return newReader(t, o, split.Files, lines.Config{
				Context: t.Context(), Chunk: lines.ChunkBytes, MaxLine: t.MaxLine(), Memory: t, Start: input.ReadAhead[lines.Block](t.Coroutine()),
			})
		},
	}, set...))
}

package fileio

import (
	"fmt"

	"github.com/bmatcuk/doublestar/v4"
)

// Option configures how Read and Process read files.
type Option func(*options)

type options struct {
	patterns   []string
	decompress bool
	archives   bool
	onlyNew    bool
	globs      []string // of members; none: all
	err        error
}

func newOptions(pattern string, set []Option) *options {
	o := &options{patterns: []string{pattern}}
	for _, option := range set {
		option(o)
	}
	return o
}

// Also adds further input patterns. A file that several of them match is read once.
func Also(patterns ...string) Option {
	return func(o *options) { o.patterns = append(o.patterns, patterns...) }
}

// OnlyNewFiles reads only the files that the job's output has not consumed in earlier jobs. The job needs exactly one output, with
// sink.Append, which records them together with its parts. A consumed file that has changed is an error.
func OnlyNewFiles() Option { return func(o *options) { o.onlyNew = true } }

// Decompress decompresses the files, or members, that hold gzip, zstd, bzip2, xz or zlib. Others are read as they are.
func Decompress() Option { return func(o *options) { o.decompress = true } }

// Members reads each file as a zip or tar archive, and returns its members in their order. A tar archive may be compressed. With globs, such
// as "**/*.jpg", only members that match one are read. Directories, links, devices and the metadata of macOS (__MACOSX/, ._x) are skipped.
// A glob that matches no member of any archive causes a warning.
func Members(globs ...string) Option {
	return func(o *options) {
		o.archives, o.globs = true, append(o.globs, globs...)
		for _, glob := range globs {
			if !doublestar.ValidatePattern(glob) {
				o.err = fmt.Errorf("%q is not a valid glob for Members: check its brackets and braces", glob)
			}
		}
	}
}

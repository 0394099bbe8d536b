package fileio

import (
	"fmt"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/format/source"
)

// Option configures how Read and Process read files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct {
	decompress bool
	archives   bool
	globs      []string // of members; none: all
	err        error
}

// Decompress decompresses the files, or members, that hold gzip, zstd, bzip2, xz or zlib. Others are read as they are.
func Decompress() Option { return source.Own(func(o *options) { o.decompress = true }) }

// Members reads each file as a zip or tar archive, and returns its members in their order. A tar archive may be compressed. With globs, such
// as "**/*.jpg", only members that match one are read. Directories, devices and the metadata of macOS (__MACOSX/, ._x)
// are skipped. A link is a failed record. A glob that matches no member of any archive causes a warning,
// and the job fails if none of the globs matches one.
func Members(globs ...string) Option {
	return source.Own(func(o *options) {
		o.archives, o.globs = true, append(o.globs, globs...)
		for _, glob := range globs {
			if !doublestar.ValidatePattern(glob) {
				o.err = fmt.Errorf("%q is not a valid glob for Members: check its brackets and braces", glob)
			}
		}
	})
}

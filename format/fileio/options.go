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
//
// The members of a zip archive may be stored, or use deflate, bzip2, zstd or xz. One with another compression, a
// password, or a wrong checksum or size is a failed record, and the others are read. A truncated archive, a tar archive
// with damage or trailing data, and a file that is no archive are each one failed record, and lose all members.
//
// A zip archive may have a prefix, such as a self-extractor. Join the parts of a split one with zip -s 0. Its list of
// members is held in memory. Names that are not UTF-8 come from the Unicode Path field, or are decoded as code page
// 437. If a backslash may be half of a character, as in Shift JIS, and makes a glob miss a member, the archive fails.
//
// Backslashes in the names of a zip archive become slashes, so "*.csv" skips in\a.csv. Hidden members are read.
//
// To avoid links, write the archive with tar --dereference --hard-dereference, or with zip without -y.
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

// Package fileref encodes and parses references to files: the stamp that says in which version a file was listed, and
// the URLs by which other engines name tables and their files.
package fileref

import (
	"strings"
)

// ImmutableVersion begins the version of a file that is never replaced, such as one of a table. A store is not asked to check it.
const ImmutableVersion = "immutable-"

// Stamp returns the stamp of an object: the options of its store, which a listed name does not have, and its version. Both may be empty.
func Stamp(options, version string) string { return options + " " + version }

// ParseStamp returns the arguments of Stamp.
func ParseStamp(stamp string) (options, version string) {
	options, version, _ = strings.Cut(stamp, " ")
	return options, version
}

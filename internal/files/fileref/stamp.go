// Package fileref encodes and parses references to files: the stamp that says in which version a file was listed, and
// the URLs by which other engines name tables and their files.
package fileref

import "strings"

// UnknownVersion ends a version that is only a hint, because the content may change while it stays the same.
const UnknownVersion = " ?"

// ImmutableVersion begins the version of a file that is never replaced, such as one of a table. A store is not asked to check it.
const ImmutableVersion = "immutable-"

// Stamp returns the stamp of an object: the options of its store, which a listed name does not have, and its version. Both may be empty.
func Stamp(options, version string) string { return options + " " + version }

// ParseStamp returns the arguments of Stamp.
func ParseStamp(stamp string) (options, version string) {
	options, version, _ = strings.Cut(stamp, " ")
	return options, version
}

// HasVersion reports whether the stamp of any file, also a local one, identifies its content. Then tasks may share what they know of the file.
func HasVersion(stamp string) bool {
	return stamp != "" && !strings.HasSuffix(stamp, " ") && !strings.HasSuffix(stamp, UnknownVersion)
}

// Package stamps writes and reads the stamps of remote files, which say in which version a file was listed. This package is not an API.
package stamps

import "strings"

// Unknown ends a version that is only a hint, because the content may change while it stays the same.
const Unknown = " ?"

// Immutable begins the version of a file that is never replaced, such as one of a table. A store is not asked to check it.
const Immutable = "immutable-"

// OfObject returns the stamp of an object: the options of its store, which a listed name does not have, and its version. Both may be empty.
func OfObject(options, version string) string { return options + " " + version }

// ParseObject returns the arguments of OfObject.
func ParseObject(stamp string) (options, version string) {
	options, version, _ = strings.Cut(stamp, " ")
	return options, version
}

// HasVersion reports whether the stamp of any file, also a local one, identifies its content. Then tasks may share what they know of the file.
func HasVersion(stamp string) bool {
	return stamp != "" && !strings.HasSuffix(stamp, " ") && !strings.HasSuffix(stamp, Unknown)
}

package glob

import "fletch/internal/files/manifest"

var everything = New("")

// Occupies reports whether a name in an output is that of data, or of a list of consumed files.
func Occupies(name string) bool { return manifest.IsConsumed(name) || !everything.Ignores(name) }

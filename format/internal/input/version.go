package input

import (
	"strings"

	"fletch/storage"
)

// HasVersion reports whether a stamp identifies a file's content, so that tasks may share what they know of it. That of an object is the options of
// its store, a space and the version.
func HasVersion(stamp string) bool {
	return stamp != "" && !strings.HasSuffix(stamp, " ") && !strings.HasSuffix(stamp, storage.UnknownVersion)
}

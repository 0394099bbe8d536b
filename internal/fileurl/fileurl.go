// Package fileurl reads the URLs by which other engines name tables and their files. It is not an API.
package fileurl

import (
	"net/url"
	"strings"
)

// Path returns the path in file:/a, file:///a or file://localhost/a. It leaves percent escapes as they are.
func Path(name string) (path string, ok bool) {
	path, ok = strings.CutPrefix(name, "file:")
	return "/" + strings.TrimLeft(strings.TrimPrefix(path, "//localhost/"), "/"), ok
}

// Unescape decodes the percent escapes in a path, or after the bucket of a URL without options. If any is invalid, the
// name was not escaped, and stays as it is.
func Unescape(name string) string {
	path := name
	if _, rest, isURL := strings.Cut(name, "://"); isURL && name[0] != '/' {
		_, path, _ = strings.Cut(rest, "/")
	}
	plain, err := url.PathUnescape(path)
	if err != nil {
		return name
	}
	return strings.TrimSuffix(name, path) + plain
}

package fileref

import (
	"net/url"
	"strings"
	"unicode/utf8"
)

// SchemeAliases maps other engines' names for URL schemes to Fletch's.
var SchemeAliases = map[string]string{"s3a": "s3", "s3n": "s3", "gcs": "gs", "abfs": "az", "abfss": "az", "wasb": "az", "wasbs": "az"}

// LocalPath returns the path in file:/a, file:///a or file://localhost/a. It leaves percent escapes as they are.
func LocalPath(name string) (path string, ok bool) {
	path, ok = strings.CutPrefix(name, "file:")
	return "/" + strings.TrimLeft(strings.TrimPrefix(path, "//localhost/"), "/"), ok
}

// Unescape decodes the percent escapes in a path, or after the bucket of a URL without options. A name stays as it is
// if an escape is invalid, or if no table could have the result as its name.
func Unescape(name string) string {
	path, forbidden := name, "\x00"
	if _, rest, isURL := strings.Cut(name, "://"); isURL && name[0] != '/' {
		_, path, _ = strings.Cut(rest, "/")
		forbidden += "?"
	}
	plain, err := url.PathUnescape(path)
	if err != nil || !utf8.ValidString(plain) || strings.ContainsAny(plain, forbidden) {
		return name
	}
	return strings.TrimSuffix(name, path) + plain
}

package https

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"fletch/internal/base/plan"
)

// version identifies the content of a file. If the server can't send parts of a file, or does not say which content it sends, the file is read as
// a whole: parts of different contents must not be mixed.
type version struct {
	whole  bool
	size   int64
	header string // ETag or Last-Modified: the first one that the server sends; or empty
	value  string // of the header
}

func versionOf(answer http.Header, whole bool, size int64) version {
	for _, header := range []string{"ETag", "Last-Modified"} {
		if value := answer.Get(header); value != "" {
			return version{whole, size, header, value}
		}
	}
	return version{whole: true, size: size}
}

// String returns the version as provider.Object has it.
func (v version) String() string {
	kind := "parts"
	if v.whole {
		kind = "whole"
	}
	if v.header == "" {
		return fmt.Sprintf("%s %d %s", kind, v.size, plan.UnknownVersion)
	}
	return fmt.Sprintf("%s %d %s %s", kind, v.size, v.header, v.value)
}

func parseVersion(text string) (v version) {
	fields := append(strings.SplitN(strings.TrimSuffix(text, plan.UnknownVersion), " ", 4), "", "", "", "")
	v.whole, v.header, v.value = fields[0] == "whole", fields[2], fields[3]
	v.size, _ = strconv.ParseInt(fields[1], 10, 64) //nolint:errcheck // String wrote it
	return v
}

// ask makes a request conditional on the version. That is impossible with weak or malformed ETags.
func (v version) ask(request http.Header) {
	switch {
	case v.header == "Last-Modified":
		request.Set("If-Unmodified-Since", v.value)
	case strong.MatchString(v.value):
		request.Set("If-Match", v.value)
	}
}

var strong = regexp.MustCompile(`^"[!#-~]*"$`)

// matches reports whether an answer has the version, because some servers ignore what they are asked. Some leave out the size or the header.
func (v version) matches(answer http.Header, size int64) bool {
	is := answer.Get(v.header)
	return (size == v.size || size < 0) && (is == "" || strings.TrimPrefix(is, "W/") == strings.TrimPrefix(v.value, "W/"))
}

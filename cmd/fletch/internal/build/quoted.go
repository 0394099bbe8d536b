package build

import (
	"regexp"
	"strings"
)

// word matches an element of the go tool's lists of flags. A quote counts only at its start, and nothing is escaped.
var word = regexp.MustCompile(`'([^']*)'|"([^"]*)"|([^ \t\r\n]+)`)

// splitQuoted splits a list such as GOFLAGS.
func splitQuoted(list string) (words []string) {
	for _, match := range word.FindAllStringSubmatch(list, -1) {
		words = append(words, match[1]+match[2]+match[3])
	}
	return words
}

// joinQuoted is the inverse of splitQuoted for flags, which begin with a dash.
func joinQuoted(flags []string) string {
	var words []string
	for _, flag := range flags {
		switch {
		case !strings.ContainsAny(flag, " \t\r\n"):
			words = append(words, flag)
		case strings.Contains(flag, "'"):
			words = append(words, `"`+flag+`"`)
		default:
			words = append(words, "'"+flag+"'")
		}
	}
	return strings.Join(words, " ")
}

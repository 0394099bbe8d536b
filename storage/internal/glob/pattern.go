// Package glob decides which files below a directory belong to an input. All providers use it, so that a name means the same in each
// of them. It knows names, not files.
package glob

import (
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// Pattern names files below a directory: all of them, or the matches of a glob. It leaves out ignored names that the glob itself does not
// name.
type Pattern struct {
	text  string // relative to the directory; empty: every file
	parts []string
	// prefixes[d] is a pattern for directories at depth d+1. Files below a directory can match only if the directory
	// does. Deeper ones can match only if the pattern is open: if it contains ** or braces around a slash.
	prefixes []string
	open     bool
}

// New returns the pattern for a glob that is relative to a directory. An empty one names all files.
func New(text string) *Pattern {
	p := &Pattern{text: text, parts: strings.Split(text, "/")}
	for i, part := range p.parts {
		if part == "**" || strings.Count(part, "{") != strings.Count(part, "}") {
			p.open = true
			break
		}
		if i < len(p.parts)-1 {
			p.prefixes = append(p.prefixes, strings.Join(p.parts[:i+1], "/"))
		}
	}
	return p
}

// Matches reports whether a file with that name relative to the directory belongs to the input, unless a part of it is left out.
func (p *Pattern) Matches(name string) bool {
	return p.text == "" || doublestar.MatchUnvalidated(p.text, name)
}

// Enters reports whether files below a directory can match. depth is the number of elements in its name.
func (p *Pattern) Enters(name string, depth int) bool {
	if p.text == "" || depth > len(p.prefixes) {
		return p.text == "" || p.open
	}
	return doublestar.MatchUnvalidated(p.prefixes[depth-1], name)
}

// Is reports whether a name may be a glob. Call it only if no file has that name.
func Is(name string) bool { return Prefix(name) != name }

// Prefix returns the part of a name before its first wildcard or escape.
func Prefix(name string) string {
	if i := strings.IndexAny(name, `*?[{\`); i >= 0 {
		return name[:i]
	}
	return name
}

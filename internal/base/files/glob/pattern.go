// Package glob decides which files below a directory belong to an input. All providers use it, so that a name means the same in each
// of them. It knows names, not files.
package glob

import (
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// Below is appended to a glob of directories to name the files in them.
const Below = "/**/*"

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
	p := &Pattern{parts: strings.Split(text, "/")}
	globs := slices.Clone(p.parts)
	for i, part := range globs[:len(globs)-1] {
		if strings.Contains(part, "[") && !strings.ContainsAny(part, `{,}\`) { // as in */export [2026]/*.txt
			globs[i] = "{" + part + "," + Escape(part) + "}"
		}
	}
	p.text = strings.Join(globs, "/")
	for i, part := range p.parts {
		if part == "**" || strings.Count(part, "{") != strings.Count(part, "}") {
			p.open = true
			break
		}
		if i < len(p.parts)-1 {
			p.prefixes = append(p.prefixes, strings.Join(globs[:i+1], "/"))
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

// MatchAbove returns the outermost directory above a file that the pattern matches and does not ignore, or "".
func (p *Pattern) MatchAbove(name string) string {
	for i, c := range name {
		if c == '/' && p.Matches(name[:i]) && !slices.ContainsFunc(strings.Split(name[:i], "/"), p.IgnoresDir) {
			return name[:i]
		}
	}
	return ""
}

// Escape returns a glob that matches only the name.
func Escape(name string) string { return escapes.Replace(name) }

var escapes = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`, `{`, `\{`, `}`, `\}`)

// Is reports whether a name may be a glob. Call it only if no file has that name.
func Is(name string) bool { return Prefix(name) != name }

// Prefix returns the part of a name before its first wildcard or escape.
func Prefix(name string) string {
	if i := strings.IndexAny(name, `*?[{\`); i >= 0 {
		return name[:i]
	}
	return name
}

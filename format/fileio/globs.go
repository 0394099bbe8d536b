package fileio

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/engine"
	"fletch/format/internal/missingfield"
)

// shownNames is how many names of members a warning quotes.
const shownNames = 5

// selection chooses members by the globs of the option Members, and remembers which globs have matched in its task.
type selection struct {
	globs   []string // none: all members
	matched []bool   // by glob
	names   []string // of the first members
}

func newSelection(globs []string) *selection {
	return &selection{globs: globs, matched: make([]bool, len(globs))}
}

// wants reports whether a regular member is read.
func (s *selection) wants(member string) bool {
	member = path.Clean(member) // tar often writes ./a
	if strings.HasPrefix(member, "__MACOSX/") || strings.HasPrefix(path.Base(member), "._") {
		return false
	}
	if len(s.names) < shownNames {
		s.names = append(s.names, member)
	}
	wanted := len(s.globs) == 0
	for i, glob := range s.globs {
		if (!wanted || !s.matched[i]) && matches(glob, member) {
			wanted, s.matched[i] = true, true
		}
	}
	return wanted
}

// matchesAny reports whether one of the globs matches a name.
func (s *selection) matchesAny(name string) bool {
	return slices.ContainsFunc(s.globs, func(glob string) bool { return matches(glob, path.Clean(name)) })
}

// matches reports whether a glob matches a name. An escaped backslash also matches a slash, which it has become in a zip from Windows.
func matches(glob, name string) bool {
	slashed := strings.ReplaceAll(glob, `\\`, "/")
	return doublestar.MatchUnvalidated(path.Clean(glob), name) || slashed != glob && doublestar.MatchUnvalidated(path.Clean(slashed), name)
}

// report votes to warn of each glob that has not matched, and to fail the job if none has. All tasks must agree.
func (s *selection) report(t *engine.Task) {
	text := "" // a task without members leaves it to the others
	if len(s.names) > 0 {
		text = `no member matches the glob "{topic}"; the first members are ` + missingfield.List(s.names) + ": * does not match a /, but **/ matches any directories"
	}
	for i, glob := range s.globs {
		if !s.matched[i] {
			t.WarnIfAll(glob, text)
		}
	}
	if len(s.globs) > 0 && !slices.Contains(s.matched, true) {
		if text != "" {
			text += "; if no member may be right, call fileio.Members() without globs, and filter by File.Member"
		}
		t.FailIfAll(strings.Join(s.globs, `" or "`), text)
	}
}

package storage

import (
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/plan"
	"fletch/storage/internal/glob"
)

// CopiedPart reports whether a file that a source has read is a part of the output that the job copies. If so, erased
// says that whatever this source leaves out is lost: the copy replaces the part, and no other source reads it.
// It is not an API.
func CopiedPart(g *plan.Graph, source int, file string) (copied, erased bool, err error) {
	from, to, err := realDirectories(g.Copy().Sink)
	if err != nil {
		return false, false, err
	}
	if file, err = realFile(file, map[string]string{}); err != nil || !strings.HasPrefix(file, from) {
		return false, false, err
	}
	for _, i := range g.Ancestors(g.Copy().ID) {
		other := &g.Nodes[i]
		if i == source || other.Source == nil {
			continue
		}
		for _, pattern := range other.Source.Patterns {
			if covered, err := patternCovers(pattern, file); covered || err != nil {
				return true, false, err
			}
		}
	}
	return true, from == to, nil
}

// patternCovers reports whether a pattern names a file, given by its real path, or a directory above it.
func patternCovers(pattern, file string) (bool, error) {
	if schemeOf(pattern) != "" {
		pattern, _, _ = strings.Cut(pattern, "?")
	}
	base, rest := pattern, "**"
	if glob.Is(pattern) {
		base, rest = doublestar.SplitPattern(pattern)
	}
	dir, err := realDirectory(base)
	below, ok := strings.CutPrefix(file+"/", dir)
	return ok && dir != "" && doublestar.MatchUnvalidated(rest+"/**", below), err
}

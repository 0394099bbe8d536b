package storage

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/engine/plan"
	"fletch/storage/internal/glob"
)

// Warnings returns warnings about a job's files that are not errors. If an output is within an input, the job would
// read it the next time.
func Warnings(g *plan.Graph) (warnings []string) {
	for i := range g.Nodes {
		sink := g.Nodes[i].Sink
		if !g.Nodes[i].WritesFiles() {
			continue
		}
		for k := range g.Nodes {
			source := g.Nodes[k].Source
			if source == nil {
				continue
			}
			for _, pattern := range source.Patterns {
				if reads(pattern, sink) {
					warnings = append(warnings, fmt.Sprintf("the output %s is in the input %s, so the job would read it the next time: write elsewhere, "+
						"or name the input's files", sink.Path, pattern))
				}
			}
		}
	}
	return warnings
}

// reads reports whether a pattern names a part of an output.
func reads(pattern string, output *plan.Location) bool {
	if pattern == plan.Stdio || output.Path == plan.Stdio {
		return false
	}
	pattern, err := Absolute(pattern)
	if err != nil {
		return false
	}
	dir, err := Absolute(output.Path)
	if err != nil || schemeOf(pattern) != schemeOf(dir) {
		return false
	}
	if strings.HasPrefix(dir, strings.TrimSuffix(pattern, "/")+"/") {
		return true
	}
	return glob.Is(pattern) && doublestar.MatchUnvalidated(pattern, filepath.ToSlash(dir)+"/part-00000"+output.Suffix)
}

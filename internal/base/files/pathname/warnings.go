package pathname

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Warnings returns warnings about a job's files that are not errors. An output may be within an input, so that the job would
// read it the next time, or an input of new files may match nothing.
func Warnings(g *plan.Graph) (warnings []string) {
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.OnlyNew && in.Table == "" && len(in.Patterns) > 0 && in.Found != nil && in.Found.Files+in.Found.Waiting+in.Found.Consumed+in.Found.Adopted == 0 {
			warnings = append(warnings, fmt.Sprintf("the input %s has no files at all, neither new nor consumed ones: check its name", in.Name()))
		}
		sink := g.Nodes[i].Sink
		if !g.Nodes[i].WritesFiles() {
			continue
		}
		for k := range g.Nodes {
			source := g.Nodes[k].Source
			if source == nil || source.Table != "" {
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
	mayNameDirectories := !strings.HasSuffix(pattern, "/*") // that one usually matches files too
	pattern, err := Absolute(pattern)
	if err != nil {
		return false
	}
	dir, err := Absolute(output.Path)
	if err != nil || provider.SchemeOf(pattern) != provider.SchemeOf(dir) {
		return false
	}
	if strings.HasPrefix(dir, strings.TrimSuffix(pattern, "/")+"/") {
		return true
	}
	if !glob.Is(pattern) {
		return false
	}
	if mayNameDirectories {
		pattern = strings.TrimSuffix(pattern, "/") + "/**"
	}
	return doublestar.MatchUnvalidated(pattern, filepath.ToSlash(dir)+"/part-00000"+output.Suffix)
}

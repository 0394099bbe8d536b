package pathname

import (
	"fmt"
	"strings"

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
				if mayContain(pattern, sink) {
					warnings = append(warnings, fmt.Sprintf("the output %s is in the input %s, so the job would read it the next time: write elsewhere, "+
						"or name the input's files", sink.Path, pattern))
				}
			}
		}
	}
	return warnings
}

// mayContain reports whether a pattern names something above an output, and its parts.
func mayContain(pattern string, output *plan.Location) bool {
	p := ParsePattern(pattern)
	mayNameDirectories := !strings.HasSuffix(pattern, "/*") // that one usually matches files too
	return p.Overlap(output) == Contains || mayNameDirectories && p.InDirectories().Overlap(output) == Contains
}

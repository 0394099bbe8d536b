package plan

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/units"
)

// OnlyNew reports whether the graph has a source that reads only the files that its output has not consumed.
func (g *Graph) OnlyNew() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Source != nil && n.Source.OnlyNew })
}

// NothingNew reports whether the graph has such sources, and the list step has found no file for them to read. No stage runs then.
func (g *Graph) NothingNew() bool {
	listed := false
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.OnlyNew && in.Found != nil {
			if listed = true; in.Found.Files > 0 {
				return false
			}
		}
	}
	return listed
}

// Consumes returns Found.Consumes of the source that has it.
func (g *Graph) Consumes() string {
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.Found != nil && in.Found.Consumes != "" {
			return in.Found.Consumes
		}
	}
	return ""
}

// ListingNotes tells people what the list step has found of earlier jobs: how many files are new, and what is in the checkpoint directory.
func ListingNotes(g *Graph) (notes []string) {
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.OnlyNew && in.Found != nil {
			note := fmt.Sprintf("%s has %s, and %d that the output has consumed", in.Name(), units.Plural(in.Found.Files, "new file"), in.Found.Consumed)
			if in.Found.Adopted > 0 {
				note += "; it adopts " + units.Plural(in.Found.Adopted, "file")
			}
			notes = append(notes, note)
		}
	}
	if g.Earlier != nil {
		notes = append(notes, g.Earlier.Notes...)
	}
	return notes
}

// newFiles checks that a job that reads only new files has an output that can record them.
func (p *problems) newFiles(g *Graph) {
	var source *Node
	var sinks []*Node
	for i := range g.Nodes {
		switch n := &g.Nodes[i]; {
		case n.Source != nil && n.Source.OnlyNew:
			source = n
			p.check(len(n.Source.Patterns) > 0 && !n.ReadsStdin(), "%s: OnlyNewFiles needs an input of files", n)
		case n.Sink != nil:
			sinks = append(sinks, n)
		}
	}
	switch {
	case source == nil:
		p.check(!g.Adopt, "--adopt is for jobs that read with the option OnlyNewFiles, and job %s does not: leave out the flag", g.Job)
	case len(sinks) > 1:
		p.check(false, "%s: OnlyNewFiles needs exactly one output, which records the consumed files, but the job has %d: write each in a job of its own", source, len(sinks))
	case len(sinks) == 1 && strings.HasPrefix(sinks[0].Sink.Path, "mem:"):
		p.check(false, "%s: OnlyNewFiles needs an output that records the consumed files, and %s has none: run the job, and collect its output", source, sinks[0])
	case len(sinks) == 1:
		to := sinks[0]
		p.check(to.WritesFiles() && !to.WritesStdout() && to.Sink.Mode == Append,
			"%s: OnlyNewFiles needs an output that appends to a directory, which records the consumed files: give %s the option sink.Append()", source, to)
	}
}

package plan

import "slices"

// Masters keep the graphs of ended jobs for display and for the clean-up. What they keep is replicated state, so these functions must give the
// same results in every build.

// recordBytes is the estimated memory of a struct without its texts.
const recordBytes = 256

// Compact returns what is kept of the graph of an ended job: only its Outline if it takes more than this many bytes.
func Compact(g *Graph, bytes int64) *Graph {
	if GraphBytes(g) > bytes && !g.HasConnector(Sink) { // an executor compares the whole graph before it cleans up
		return Outline(withoutLists(g))
	}
	return withoutLists(g)
}

// withoutLists returns a graph without the lists of pieces, of consumed files and of delete files, or the graph itself if it has none.
func withoutLists(g *Graph) *Graph {
	if g.Earlier == nil && g.Consumes() == "" && !g.HasTables() && (g.Run == nil || g.Run.Progress == nil) {
		return g
	}
	l := Listing{Found: map[int]Found{}}
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.Found != nil {
			found := *in.Found
			if found.Layout = ""; found.Consumes != "" {
				found.Consumes = "-" // the clean-up has to know that there was one
			}
			l.Found[i] = found
		}
	}
	if g.Earlier != nil {
		l.Earlier = new(*g.Earlier)
		l.Earlier.Stored = slices.Clone(g.Earlier.Stored)
		for i, s := range l.Earlier.Stored {
			if s.Seal != nil {
				l.Earlier.Stored[i].Seal = &Seal{Layout: s.Seal.Layout, Origin: s.Seal.Origin, Quarantine: s.Seal.Quarantine[:min(len(s.Seal.Quarantine), 1)]}
			}
		}
	}
	if g.Run != nil && g.Run.Progress != nil {
		l.Progress = new(*g.Run.Progress)
		l.Progress.Files = ""
	}
	return l.Graph(g)
}

// Unlisted returns the operators of a graph as they were before its inputs were listed.
func Unlisted(g *Graph) *Graph {
	out := &Graph{Job: g.Job, Nodes: slices.Clone(g.Nodes)}
	for i := range out.Nodes {
		n := &out.Nodes[i]
		if n.Source != nil {
			source := *n.Source
			source.Found, n.Source = nil, &source
		}
	}
	return out
}

// Outline returns a graph without the texts that only its author reads. The paths of sinks stay, because staged files
// are removed after the job has ended.
func Outline(g *Graph) *Graph {
	out := &Graph{Job: g.Job, Nodes: slices.Clone(g.Nodes), Checkpoints: g.Checkpoints, Earlier: g.Earlier, Run: g.Run}
	if g.Run != nil { // they identify the job in the record of its run
		out.Submitted, out.Args = g.Submitted, g.Args
		out.Flags = g.Flags
	}
	for i := range out.Nodes {
		n := &out.Nodes[i]
		n.Type, n.Site = "", ""
		if n.Source != nil && !n.ReadsTable() { // a table decides whether the job has a record
			n.Source = &Input{Items: n.Source.Items, ItemBytes: n.Source.ItemBytes, OnlyNew: n.Source.OnlyNew, Found: n.Source.Found}
		}
	}
	return out
}

// GraphBytes estimates the memory that a graph takes. Masters decide by it which jobs to forget.
func GraphBytes(g *Graph) int64 {
	n := int64(len(g.Job))
	for name, digest := range g.Flags {
		n += TextBytes([]string{name, digest})
	}
	if g.Earlier != nil {
		n += int64(len(g.Earlier.Record)) + TextBytes(g.Earlier.Notes) + recordBytes*int64(len(g.Earlier.Stored))
	}
	if g.Run != nil && g.Run.Progress != nil {
		n += int64(len(g.Run.Progress.State)) + TextBytes(g.Run.Progress.Notes)
	}
	for i := range g.Nodes {
		node := &g.Nodes[i]
		n += recordBytes + int64(len(node.Op)+len(node.Library)+len(node.Site)+len(node.Type)+8*len(node.Inputs)+8*len(node.Sides)) + TextBytes(node.Needs.Labels)
		if node.Source != nil {
			n += TextBytes(node.Source.Patterns)
		}
		if node.Sink != nil {
			n += int64(len(node.Sink.Path) + len(node.Sink.CopyOf) + len(node.Sink.Suffix) + len(node.Sink.Dialect))
		}
	}
	return n
}

// TextBytes estimates the memory that texts take.
func TextBytes(texts []string) int64 {
	n := 16 * int64(len(texts))
	for _, t := range texts {
		n += int64(len(t))
	}
	return n
}

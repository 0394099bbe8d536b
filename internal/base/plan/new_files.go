package plan

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/text/units"
)

// OnlyNew reports whether the graph has a source with a position.
func (g *Graph) OnlyNew() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Source != nil && n.Source.OnlyNew })
}

// NothingNew reports whether the graph has such sources, and the list step has found nothing for them to read. No stage runs then.
func (g *Graph) NothingNew() bool {
	listed := false
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.OnlyNew && in.Found != nil {
			if listed = true; in.Found.Files > 0 || in.Found.From != in.Found.To && in.Table == "" {
				return false
			}
		}
	}
	return listed
}

// advances reports whether the job moves a position. That of a table may move without new rows, as after a compaction. It is stored
// all the same, because the old snapshot will expire.
func (g *Graph) advances() bool {
	return g.Consumes() != "" || slices.ContainsFunc(g.Nodes, func(n Node) bool {
		return n.HasPosition() && n.Source.Found != nil && n.Source.Found.From != n.Source.Found.To
	})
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
		switch n, in := &g.Nodes[i], g.Nodes[i].Source; {
		case in == nil || !in.OnlyNew || in.Found == nil || g.Repair() != "":
		case n.ReadsTable() && in.Found.From == in.Found.To:
			notes = append(notes, in.Name()+" has nothing new")
		case n.ReadsTable():
			notes = append(notes, fmt.Sprintf("%s has %s up to %.100s", in.Name(), units.Plural(in.Found.Files, "new file"), in.Found.To))
		case n.Connector != nil && in.Found.From == in.Found.To:
			notes = append(notes, n.Connector.Name+" has nothing new")
		case n.Connector != nil:
			notes = append(notes, fmt.Sprintf("%s is read from position %.100q to %.100q", n.Connector.Name, in.Found.From, in.Found.To))
		default:
			notes = append(notes, in.newFilesNote())
		}
	}
	if g.Run != nil && g.Run.Progress != nil {
		notes = append(notes, g.Run.Progress.Notes...)
	}
	if g.Earlier != nil {
		notes = append(notes, g.Earlier.Notes...)
	}
	return notes
}

func (in *Input) newFilesNote() string {
	note := fmt.Sprintf("%s has %s, and %d that the output has consumed", in.Name(), units.Plural(in.Found.Files+in.Found.Waiting, "new file"), in.Found.Consumed)
	if in.Found.Adopted > 0 {
		note += "; it adopts " + units.Plural(in.Found.Adopted, "file")
	}
	if in.Found.Waiting > 0 {
		note += fmt.Sprintf("; it reads %d, and leaves %d for later runs", in.Found.Files, in.Found.Waiting)
	}
	return note
}

// newFiles checks that each output of a job with a position can store it.
func (p *problems) newFiles(g *Graph) {
	var source *Node
	named := map[string]*Node{}
	for i := range g.Nodes {
		switch n := &g.Nodes[i]; {
		case n.Source == nil || !n.Source.OnlyNew:
		case n.Connector != nil:
			p.check(named[n.Connector.Name] == nil, "%s and %s are both named %s, and would share a position: give each its own name", named[n.Connector.Name], n, n.Connector.Name)
			source, named[n.Connector.Name] = n, n
		default:
			source = n
			p.check(len(n.Source.Patterns) > 0 && !n.ReadsStdin(), "%s: OnlyNewFiles needs an input of files", n)
		}
	}
	if source == nil {
		p.check(!g.Adopt || g.Run != nil && g.Run.ID != "",
			"--adopt is for runs with --id, and for jobs that read with OnlyNewFiles or OnlyNewRows: leave out the flag")
		return
	}
	const needs = "%s reads only what is new, so each output has to keep its records and the position: "
	for _, to := range g.Sinks() {
		switch {
		case to.WritesFiles() && strings.HasPrefix(to.Sink.Path, "mem:"):
			p.check(false, needs+"%s does not: run the job, and collect its output", source, to)
		case !to.StoresState():
			p.check(false, needs+"%s does not: %s", source, to, stateAdvice(to))
		case to.WritesFiles() && to.ReplacesPartitions():
			p.check(false, needs+"%s replaces partitions: give it sink.Append() instead", source, to)
		case to.WritesFiles():
			p.check(to.Appends(), needs+"give %s the option sink.Append()", source, to)
		default:
			p.check(!to.Replaces(), needs+"%s replaces them: let it append or upsert", source, to)
		}
	}
}

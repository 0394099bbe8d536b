package checkpoint

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// fingerprint identifies the records of a node, as far as the engine can see them. Its parts are separate so that a message can name the one
// that has changed.
type fingerprint struct {
	Version string            `json:"version"`
	Type    string            `json:"type"`
	Plan    string            `json:"plan"`
	Args    string            `json:"args"`
	Earlier map[string]string `json:"earlier,omitempty"` // the versions of the checkpoints before it, by name
	Options map[int]string    `json:"options,omitempty"` // plan.Node.Options, by position among the ancestors
	Inputs  []string          `json:"inputs"`            // by source, in the order of their nodes
}

func hash[T any](value T) string {
	sum := sha256.Sum256(appendValue(nil, format, &value))
	return hex.EncodeToString(sum[:16])
}

// inputs has the versions of a job's sources.
type inputs struct {
	graph       *plan.Graph
	partitions  int
	versions    map[int]string
	unversioned []int
}

// inputsOf returns the versions of the sources. splits has those of files.
func inputsOf(g *plan.Graph, splits map[int][]plan.Split, partitions int) *inputs {
	in := &inputs{graph: g, partitions: partitions, versions: map[int]string{}}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Source == nil {
			continue
		}
		h, known := sha256.New(), len(n.Source.Patterns) > 0 || len(n.Given) > 0
		fmt.Fprintln(h, n.Source.Items, n.Given)
		if f := n.Source.Found; n.Connector != nil && f != nil { // the range of a source with a position
			fmt.Fprintf(h, "%q %q\n", f.From, f.To)
			known = true
		} else if n.ReadsTable() && f != nil {
			fmt.Fprintf(h, "%q %q %q\n", f.From, f.To, f.Layout)
		}
		for _, split := range splits[i] {
			fmt.Fprintln(h, "split")
			for _, f := range split.Files {
				path, err := pathname.Absolute(f.Path)
				version := provider.Version(f)
				if known = known && err == nil && version != ""; n.ReadsStdin() {
					path = "" // that of its spool
				}
				fmt.Fprintf(h, "%q %q %d %d %d\n", path, version, f.Size, f.Offset, f.Length)
			}
		}
		if in.versions[i] = hex.EncodeToString(h.Sum(nil)[:16]); !known {
			in.unversioned = append(in.unversioned, i)
		}
	}
	return in
}

// of returns the fingerprint of a checkpoint or a sink. It does not depend on the numbers of nodes, which other parts of the job may shift.
func (in *inputs) of(node int) fingerprint {
	g := in.graph
	f := fingerprint{Type: hash(g.Nodes[node].Type), Args: g.Args, Earlier: map[string]string{}, Options: map[int]string{}}
	if c := g.Nodes[node].Checkpoint; c != nil {
		f.Version = c.Version
	}
	ancestors := g.Ancestors(node)
	ranks := func(ids []int) (ranks []int) {
		for _, id := range ids {
			rank, _ := slices.BinarySearch(ancestors, id)
			ranks = append(ranks, rank)
		}
		return ranks
	}
	// The fields are listed here, so that a new one in package plan does not outdate what users have stored.
	operators := []string{fmt.Sprint(in.partitions)}
	for rank, id := range ancestors {
		n := &g.Nodes[id]
		if n.Options != "" {
			f.Options[rank] = n.Options
		}
		text := fmt.Sprintf("%q %v %v", n.Op, ranks(n.Inputs), ranks(n.Sides))
		if x := n.Exchange; x != nil {
			text += fmt.Sprint(" shuffle ", x.Partitioning, x.Partitions, x.Ordered)
		}
		if id != node {
			text += fmt.Sprintf(" %q", n.Type)
		}
		switch {
		case n.Connector != nil:
			text += fmt.Sprintf(" %q", n.Connector.Name)
		case n.Checkpoint != nil && id != node:
			f.Earlier[n.Checkpoint.Name] = n.Checkpoint.Version
		case n.Loop != nil:
			text += fmt.Sprint(" rounds ", n.Loop.Rounds)
		}
		if n.Source == nil {
			text += fmt.Sprint(n.Given)
		} else {
			f.Inputs = append(f.Inputs, in.versions[id])
			for _, c := range n.Source.Where {
				operators = append(operators, fmt.Sprintf("where %x", c.Encode()))
			}
		}
		operators = append(operators, text)
	}
	f.Plan = hash(operators)
	return f
}

// changed says how the fingerprint of a node differs from an earlier one, or returns "".
func (in *inputs) changed(node int, was fingerprint) string {
	switch is := in.of(node); {
	case is.Version != was.Version:
		return fmt.Sprintf("its version has changed from %q to %q", was.Version, is.Version)
	case is.Type != was.Type:
		return "its record type has changed"
	case is.Args != was.Args:
		return "the job's arguments have changed"
	case is.Plan != was.Plan || len(is.Inputs) != len(was.Inputs):
		return "the operators before it, their types, or the number of partitions, have changed"
	case !maps.Equal(is.Earlier, was.Earlier):
		return "the name or the version of a checkpoint before it has changed"
	default:
		ancestors := in.graph.Ancestors(node)
		for rank, id := range ancestors {
			if is.Options[rank] != was.Options[rank] {
				return fmt.Sprintf("the options or fields of %s have changed", &in.graph.Nodes[id])
			}
		}
		sources := slices.DeleteFunc(ancestors, func(id int) bool { return in.graph.Nodes[id].Source == nil })
		for i, id := range sources {
			if is.Inputs[i] != was.Inputs[i] {
				return fmt.Sprintf("the input of %s has changed", &in.graph.Nodes[id])
			}
		}
	}
	return ""
}

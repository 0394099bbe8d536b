package plan

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// sortKeysHint explains how to fix a job that ranges over a Go map.
const sortKeysHint = "Go ranges over a map in another order each time: sort its keys first, with slices.Sorted(maps.Keys(m))"

// swapped finds sources or sinks whose paths are exchanged in this build, so that the code of one would work on the files of the other. A
// new path is not a swap: the submitted one counts, and it may contain the date. So there is no swap either if today's file here is
// yesterday's file there.
func swapped(want, have *Graph) error {
	for i := range want.Nodes {
		h := &have.Nodes[i]
		if samePaths(&want.Nodes[i], h) {
			continue
		}
		for k := range want.Nodes {
			if samePaths(&want.Nodes[k], h) && !want.alike(i, k) && leads(want, have, k, i, make([]bool, len(want.Nodes))) {
				return fmt.Errorf("operator %d, %s, has here the path %s, which was submitted as that of operator %d, %s: %s; %s",
					i, h, h.paths()[0], k, &want.Nodes[k], why, sortKeysHint)
			}
		}
	}
	return nil
}

// leads reports whether the path of node i in this build was submitted as that of node k, or as that of a node whose path here leads to k.
func leads(want, have *Graph, i, k int, seen []bool) bool {
	for next := range want.Nodes {
		if seen[next] || !samePaths(&want.Nodes[next], &have.Nodes[i]) {
			continue
		}
		if seen[next] = true; next == k || leads(want, have, next, k, seen) {
			return true
		}
	}
	return false
}

// paths returns what a source reads or a sink writes.
func (n *Node) paths() []string {
	switch {
	case n.Source != nil:
		return n.Source.Patterns
	case n.Sink != nil:
		return []string{n.Sink.Path}
	}
	return nil
}

// samePaths reports whether the paths of w, which a client has made absolute, may be those of h. Nodes without paths have the same ones.
func samePaths(w, h *Node) bool {
	return w.Kind == h.Kind && slices.EqualFunc(w.paths(), h.paths(), func(w, h string) bool {
		if w == h {
			return true
		}
		rest := path.Clean(h)
		for strings.HasPrefix(rest, "../") {
			rest = rest[len("../"):]
		}
		return rest == "." || rest == ".." || strings.HasSuffix(w, "/"+rest)
	})
}

// alike reports whether two nodes read the same and the same nodes read them, as with two files of one union.
func (g *Graph) alike(i, k int) bool {
	return slices.Equal(g.Nodes[i].Inputs, g.Nodes[k].Inputs) && !slices.ContainsFunc(g.Nodes, func(n Node) bool {
		return slices.Contains(n.Inputs, i) != slices.Contains(n.Inputs, k)
	})
}

// otherRecords finds a source that makes other records in this build. Another order does no harm if one task reads all records, because it
// still reads each of them once. With several tasks, each would read its part of another order, and records would be lost or duplicated.
// Other records always do harm, because they differ between workers and between two attempts at a task.
func otherRecords(want, have *Graph) error {
	for i := range want.Nodes {
		w, h := &want.Nodes[i], &have.Nodes[i]
		if w.Source == nil || len(w.Given) != len(h.Given) || slices.Equal(w.Given, h.Given) {
			continue
		}
		switch {
		case w.Given[0] != h.Given[0]:
			return fmt.Errorf("%s: it makes other records here than where the job was submitted: %s; make them from the arguments only, "+
				"or read them from a file; for the time there is Job.Submitted, and a list or a sum of floats that is made from a Go map "+
				"needs the map's keys in order", h, why)
		case CountItemSplits(w.Source) > 1:
			return fmt.Errorf("%s: its records are in another order than where the job was submitted: %s; sort them, "+
				"as those of a Go map come in another order each time, or read them from a file", h, why)
		}
	}
	return nil
}

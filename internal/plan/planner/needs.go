package planner

import "fletch/internal/plan"

// needsOf returns what the operators that a stage runs ask of its workers.
func needsOf(g *plan.Graph, s *plan.Stage) (needs plan.Needs) {
	for _, id := range s.Nodes {
		n := &g.Nodes[id]
		if sort := plan.SortAt(g, id); sort != nil { // keeping its input computes the keys
			n = &g.Nodes[sort.Ranges]
		}
		// The writers of an exchange call the job's functions only to fold records or to compute the keys of a sort.
		x := n.Exchange
		if x == nil || x.Combine || x.Thin || x.Partitioning == plan.ByRange || id == s.Root {
			needs = needs.With(n.Needs)
		}
	}
	return needs
}

package plan

import "slices"

// LastRead returns the exchanges, among those that a stage reads, whose partitions can be freed once the task that reads them is committed.
// That is the case if no other stage reads them, and if the stage never runs a committed task again: it writes only sinks, whose parts are
// never lost, and no stage before it makes its readers start over. The stages are those of a plan.
// If a damaged file makes such a stage start over nevertheless, the freed partitions have to be computed again.
func LastRead(g *Graph, stages []Stage, s *Stage) (exchanges []int) {
	if s.Sampled || slices.ContainsFunc(s.Outputs, func(out int) bool { return g.Nodes[out].Kind != Sink }) || restarts(stages, s) {
		return nil
	}
	for _, x := range s.Inputs(g) {
		if !slices.ContainsFunc(stages, func(o Stage) bool { return o.ID != s.ID && slices.Contains(o.Reads(g), x) }) && !slices.Contains(s.Sides, x) {
			exchanges = append(exchanges, x)
		}
	}
	return exchanges
}

// restarts reports whether a stage may have to start over because an earlier one, whose result depends on the order of its input, runs again.
func restarts(stages []Stage, s *Stage) bool {
	todo, seen := slices.Clone(s.Parents), map[int]bool{}
	for len(todo) > 0 {
		parent := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if seen[parent] {
			continue
		}
		seen[parent] = true
		if stages[parent].OrderDependent {
			return true
		}
		todo = append(todo, stages[parent].Parents...)
	}
	return false
}

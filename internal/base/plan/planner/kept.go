package planner

import (
	"fmt"

	"fletch/internal/base/plan"
)

// settleKept sets the partitions of the exchanges that keep their input, and of checkpoints: see plan.KeptPartition.
func (r *Rules) settleKept(g *plan.Graph, stages []plan.Stage, sc *scaler) error {
	writers, most := map[int]int{}, map[int]int{} // by exchange: its writing stages, and the most splits or partitions that one reads
	count := func(x int) int {
		if g.Nodes[x].Checkpoint != nil || g.Nodes[x].Exchange.Partitions > 0 {
			return writers[x] * max(1, most[x])
		}
		return writers[x] * max(1, min(most[x], r.MaxAutoPartitions/writers[x]))
	}
	for i := range stages {
		s := &stages[i]
		if writers[s.Root] > 0 { // they all come before it
			s.Partitions = count(s.Root)
		}
		for _, out := range s.Outputs {
			if !g.Nodes[out].Optional() && g.Nodes[out].Checkpoint == nil && !sc.keeps(out) {
				continue
			}
			writers[out], most[out] = writers[out]+1, max(most[out], sc.ordinals(s))
			if n := &g.Nodes[out]; n.Checkpoint != nil && writers[out]*most[out] > plan.MaxPartitions {
				return fmt.Errorf("%s: it would have more than %d pieces: put it after a shuffle, or set fewer partitions", n, plan.MaxPartitions)
			}
		}
	}
	for i := range stages {
		s := &stages[i]
		for k, out := range s.Outputs {
			if writers[out] > 0 {
				s.OutputPartitions[k] = count(out) // stages that share this slice have the same outputs
				if n := sc.ordinals(s); n > count(out)/writers[out] && (sc.refines(out) || sc.keeps(out)) {
					s.Ordinals = n
				}
			}
		}
	}
	return nil
}

// keeps reports whether a node is planned as an exchange that keeps its order. Without a Scale it is an ordinary one.
func (sc *scaler) keeps(node int) bool { return sc.scales() && sc.Graph.Nodes[node].Keeps() }

// ordinals returns the number of splits, slices or partitions that a stage reads.
func (sc *scaler) ordinals(s *plan.Stage) int {
	if sc.Graph.Nodes[s.Root].Kind == plan.Source {
		return sc.sourceTasks(s)
	}
	return s.Partitions
}

package planlog

import (
	"fmt"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// maxBlocks limits the blocks that one stage writes: its tasks times its partitions. The size of each block goes through the masters' log, and
// each is looked up and sent by itself.
const maxBlocks = 1 << 30

// clusterPlan returns the plan to log, or an error if the job is beyond the limits of a cluster: see
// docs/guide/operate.md.
func (p *Planner) clusterPlan(g *plan.Graph, splits map[int][]plan.Split, settings state.Settings) (*plan.Plan, error) {
	planned, err := p.Plan(g, splits, settings)
	if err == nil {
		err = checkBlocks(g, planned, splits)
	}
	if err == nil { // the first stages may have too many tasks
		_, _, err = p.Rules.Next(g, planned.Stages, plan.Facts{Splits: splits})
	}
	if err != nil {
		return nil, err
	}
	return planned, nil
}

func checkBlocks(g *plan.Graph, p *plan.Plan, splits map[int][]plan.Split) error {
	for i := range p.Stages {
		s := &p.Stages[i]
		tasks := len(splits[s.Root])
		if x := g.Nodes[s.Root].Exchange; x != nil && x.Partitioning.IsExplicit() { // of other exchanges, small partitions share tasks
			tasks = s.Partitions
		}
		for k, out := range s.Outputs {
			if n := s.OutputPartitions[k]; tasks*n > maxBlocks && g.Nodes[out].Checkpoint == nil {
				return fmt.Errorf("%s: %d tasks times %d partitions make more than %d blocks, the limit: use at most %d partitions",
					&g.Nodes[out], tasks, n, maxBlocks, maxBlocks/tasks)
			}
		}
	}
	return nil
}

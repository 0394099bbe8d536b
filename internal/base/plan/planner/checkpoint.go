package planner

import "fletch/internal/base/plan"

// seal adds a stage for each checkpoint, which runs between its writers and its readers. So a checkpoint is recorded as complete before
// anything that reads it can fail.
func (vb *variantBuilder) seal() {
	for i := range vb.graph.Nodes {
		if vb.graph.Nodes[i].Checkpoint == nil {
			continue
		}
		readers := vb.rootedAt(i)
		if len(readers) == 0 {
			continue
		}
		seal := &linkedStage{stage: plan.Stage{Root: i, Nodes: []int{i}, Seals: true}, parents: vb.writers(i)}
		for _, r := range readers {
			r.parents = append(r.parents, seal)
		}
		vb.stages = append(vb.stages, seal)
	}
}

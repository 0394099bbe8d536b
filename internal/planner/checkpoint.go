package planner

import "fletch/internal/plan"

// seal adds a stage for each checkpoint, which runs between its writers and its readers. So a checkpoint is recorded as complete before
// anything that reads it can fail.
func (f *variantBuilder) seal() {
	for i := range f.graph.Nodes {
		if f.graph.Nodes[i].Checkpoint == nil {
			continue
		}
		readers := f.rootedAt(i)
		if len(readers) == 0 {
			continue
		}
		seal := &linkedStage{stage: plan.Stage{Root: i, Nodes: []int{i}, Seals: true}, parents: f.writers(i)}
		for _, r := range readers {
			r.parents = append(r.parents, seal)
		}
		f.stages = append(f.stages, seal)
	}
}

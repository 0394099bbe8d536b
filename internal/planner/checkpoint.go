package planner

import "fletch/internal/plan"

// seal adds a stage for each checkpoint, which runs between its writers and its readers. So a checkpoint is recorded as complete before
// anything that reads it can fail.
func (f *forker) seal() {
	for i := range f.graph.Nodes {
		if f.graph.Nodes[i].Checkpoint == nil {
			continue
		}
		readers := f.rootedAt(i)
		if len(readers) == 0 {
			continue
		}
		seal := &way{stage: plan.Stage{Root: i, Nodes: []int{i}, Seals: true}, parents: f.writers(i)}
		for _, r := range readers {
			r.parents = append(r.parents, seal)
		}
		f.ways = append(f.ways, seal)
	}
}

package format3

import (
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

const unknownStagesNote = "the masters that ran this job did not store the operators of its stages, " +
	"so each stage is named after its outputs"

// executedStages returns the job's stages with their operators, and whether these are known. A snapshot has them. The
// log only says what the tasks of a stage have written, which leaves them open unless the graph is simple.
func (j *job) executedStages() (stages []plan.Stage, known bool, err error) {
	if j.record.GetUnlisted() {
		return nil, true, nil
	}
	if len(j.stages) > 0 && j.stages[0].record.GetStage() != nil {
		stages, err = api.PlanStages(api.Each(j.stages, func(s *stage) *api.Stage { return s.record.GetStage() }))
		return stages, true, err
	}
	if stages = simpleStages(j.graph); j.fits(stages) {
		for i, s := range j.stages {
			stages[i].Partitions = s.partitions
		}
		return stages, true, nil
	}
	stages = nil
	for i, s := range j.stages {
		// The last node is a sink, so the stage claims no input.
		stages = append(stages, plan.Stage{ID: i, Root: len(j.graph.Nodes) - 1, Nodes: s.outputs})
	}
	return stages, false, nil
}

// fits reports whether the job's tasks have written the outputs of some stages.
func (j *job) fits(stages []plan.Stage) bool {
	if len(stages) == 0 || len(stages) < len(j.stages) {
		return false
	}
	for i, s := range j.stages {
		if len(s.outputs) > 0 && !slices.Equal(s.outputs, stages[i].Outputs) {
			return false
		}
	}
	return true
}

// simpleStages returns the stages of a graph without joins, side inputs, samples, checkpoints and loops, and otherwise
// nil. Such a graph leaves a planner no choice: each source or exchange is a root, and its stage has all that follows
// up to the next exchanges and sinks.
func simpleStages(g *plan.Graph) (stages []plan.Stage) {
	live := map[int]bool{} // the nodes that lead to a sink
	for id, n := range slices.Backward(g.Nodes) {
		isSpecial := n.Kind == plan.Join || n.Checkpoint != nil || n.Loop != nil
		if isSpecial || len(n.Sides) > 0 || n.Exchange != nil && n.Exchange.Thin {
			return nil
		}
		live[id] = live[id] || n.Kind == plan.Sink
		for _, input := range n.Inputs {
			live[input] = live[input] || live[id]
		}
	}
	for root, n := range g.Nodes {
		if !live[root] || n.Kind != plan.Source && n.Kind != plan.Exchange {
			continue
		}
		s := stageFrom(g, root, live)
		s.ID = len(stages)
		for _, earlier := range stages {
			if slices.Contains(earlier.Outputs, root) {
				s.Parents = append(s.Parents, earlier.ID)
			}
		}
		stages = append(stages, s)
	}
	return stages
}

func stageFrom(g *plan.Graph, root int, live map[int]bool) plan.Stage {
	s := plan.Stage{Root: root, Nodes: []int{root}}
	for id := root + 1; id < len(g.Nodes); id++ {
		n := &g.Nodes[id]
		follows := slices.ContainsFunc(n.Inputs, func(input int) bool { return slices.Contains(s.Nodes, input) })
		switch {
		case !live[id] || !follows:
		case n.Kind == plan.Narrow:
			s.Nodes = append(s.Nodes, id)
		default:
			s.Outputs = append(s.Outputs, id)
		}
	}
	s.Nodes = append(s.Nodes, s.Outputs...)
	s.OutputPartitions = make([]int, len(s.Outputs))
	return s
}

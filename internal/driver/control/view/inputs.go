package view

import (
	"fletch/internal/base/plan"
	"fletch/report"
)

// nameInputs sets what each of a job's stages reads. stages is the whole plan, with the stages that were skipped.
func nameInputs(j *report.Job, g *plan.Graph, stages []plan.Stage) {
	writers := map[int][]int{} // by exchange
	for i := range j.Stages {
		id := j.Stages[i].ID
		for _, x := range stages[id].Outputs {
			writers[x] = append(writers[x], id)
		}
	}
	writersOf := func(exchanges []int) (ids []int) {
		for _, x := range exchanges {
			ids = append(ids, writers[x]...)
		}
		return plan.SortedSet(ids)
	}
	for i := range j.Stages {
		s, planned := &j.Stages[i], &stages[j.Stages[i].ID]
		if root := &g.Nodes[planned.Root]; root.Connector != nil {
			s.Input = root.Connector.Name
		} else if root.Source != nil {
			s.Input = root.Source.Name()
		}
		s.Reads, s.Lookups = writersOf(planned.Inputs(g)), writersOf(planned.Sides)
	}
}

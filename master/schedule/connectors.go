package schedule

import (
	"slices"

	"fletch/master/state"
)

// limit bounds how many attempts use a connector at once. Attempts that are stopping count, because they may still have a connection.
type limit struct {
	stages []int // those that read or write the connector
	most   int
}

func limitsOf(j *state.Job) (limits []limit) {
	for id := range j.Graph.Nodes {
		c := j.Graph.Nodes[id].Connector
		if c == nil || c.Concurrency == 0 {
			continue
		}
		l := limit{most: c.Concurrency}
		for _, s := range j.Stages {
			if s.Root == id || slices.Contains(s.Outputs, id) {
				l.stages = append(l.stages, s.ID)
			}
		}
		limits = append(limits, l)
	}
	return limits
}

// atLimit reports whether another attempt of a stage would exceed the concurrency of a connector.
func (q *queue) atLimit(stage int) bool {
	return slices.ContainsFunc(q.limits, func(l limit) bool {
		running := 0
		for _, s := range l.stages {
			running += q.byStage[s]
		}
		return running >= l.most && slices.Contains(l.stages, stage)
	})
}

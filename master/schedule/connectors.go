package schedule

import (
	"math"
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
func (q *queue) atLimit(stage int) bool { return q.room(stage) <= 0 }

// room returns how many more attempts of a stage its connectors allow.
func (q *queue) room(stage int) int {
	room := math.MaxInt
	for _, l := range q.limits {
		free := l.most
		for _, s := range l.stages {
			free -= q.byStage[s]
		}
		if slices.Contains(l.stages, stage) {
			room = min(room, free)
		}
	}
	return room
}

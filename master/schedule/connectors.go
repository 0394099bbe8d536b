package schedule

import (
	"math"
	"slices"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// limit bounds how many attempts use a connector at once. Attempts that are stopping count, because they may still have a connection.
type limit struct {
	plan.Limit
	stages []int // those that read or write the connector
}

func limitsOf(j *state.Job) (limits []limit) {
	for _, s := range j.Stages {
		for _, own := range s.Policy.Limits {
			i := slices.IndexFunc(limits, func(l limit) bool { return l.Limit == own })
			if i < 0 {
				i, limits = len(limits), append(limits, limit{Limit: own})
			}
			limits[i].stages = append(limits[i].stages, s.ID)
		}
	}
	return limits
}

// atLimit reports whether another attempt of a stage would exceed the concurrency of a connector.
func (q *queue) atLimit(stage int) bool { return q.room(stage) <= 0 }

// room returns how many more attempts of a stage its connectors allow.
func (q *queue) room(stage int) int {
	room := math.MaxInt
	for _, l := range q.limits {
		free := l.Attempts
		for _, s := range l.stages {
			free -= q.byStage[s]
		}
		if slices.Contains(l.stages, stage) {
			room = min(room, free)
		}
	}
	return room
}

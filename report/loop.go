package report

import (
	"fmt"
	"slices"

	"fletch/internal/text/units"
)

// Loop is a snapshot of a loop. The figures of its stages are the sums over all rounds.
type Loop struct {
	Name      string `json:"name"` // the operator, with its line in the job's code
	Stages    []int  `json:"stages"`
	Rounds    int    `json:"rounds"` // that are finished
	MaxRounds int    `json:"max_rounds"`
	Ended     bool   `json:"ended"`
	Converged bool   `json:"converged"` // it has ended by its condition
}

// loopOf returns the loop of a stage, or nil.
func (j *Job) loopOf(s *Stage) *Loop {
	if i := slices.IndexFunc(j.Loops, func(l Loop) bool { return slices.Contains(l.Stages, s.ID) }); i >= 0 {
		return &j.Loops[i]
	}
	return nil
}

// describe says in one line how far a loop of a job is.
func (l *Loop) describe(j *Job) string {
	seconds := 0.0
	for i := range j.Stages {
		if slices.Contains(l.Stages, j.Stages[i].ID) {
			seconds += j.Stages[i].Seconds
		}
	}
	text := fmt.Sprintf("round %d of at most %d", l.Rounds+1, l.MaxRounds)
	switch {
	case l.Converged:
		text = "converged after " + units.Plural(l.Rounds, "round")
	case l.Ended:
		text = "ended at its maximum of " + units.Plural(l.Rounds, "round")
	}
	if l.Rounds > 0 {
		text += ", " + Duration(seconds/float64(l.Rounds)) + " a round"
	}
	return fmt.Sprintf("loop of %s, %s: %s", stageList(l.Stages), l.Name, text)
}

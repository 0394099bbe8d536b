package render

import (
	"fmt"
	"slices"

	"fletch/internal/base/text/units"
	"fletch/report"
)

// loopOf returns the loop of a stage, or nil.
func loopOf(j *report.Job, s *report.Stage) *report.Loop {
	if i := slices.IndexFunc(j.Loops, func(l report.Loop) bool { return slices.Contains(l.Stages, s.ID) }); i >= 0 {
		return &j.Loops[i]
	}
	return nil
}

// describeLoop says in one line how far a loop of a job is.
func describeLoop(j *report.Job, l *report.Loop) string {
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
		text = fmt.Sprintf("ran %d of %s", l.Rounds, units.Plural(l.MaxRounds, "round"))
	}
	if l.Rounds > 0 {
		text += ", " + units.Duration(seconds/float64(l.Rounds)) + " a round"
	}
	return fmt.Sprintf("loop of %s, %s: %s", stageList(l.Stages), l.Name, text)
}

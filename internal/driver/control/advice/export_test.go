package advice

import (
	"slices"

	"fletch/report"
)

// AdviseOnJoins returns the advice about joins as if the job had spent all its time in stages, however short it was.
func (h *History) AdviseOnJoins() []*report.Advice {
	a := h.analyze(nil)
	a.total = 0
	for _, f := range a.stages {
		a.total += f.elapsed
	}
	return slices.DeleteFunc(a.joinOrder(), func(advice *report.Advice) bool { return advice == nil })
}

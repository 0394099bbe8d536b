package call

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/engine/exec"
)

// tolerance returns the share of the requests that may fail for good. If the failures reach no output, none may, or records would be lost
// unnoticed. MaxFailed overrides that unless the job has a position, because no later run would read those records again.
//
// If an earlier try has already written the failures, a new one would reach no output. So all are quarantined if the job may do that. Otherwise
// only markers can show that none is new: see markFailures.
func (c *Operator) tolerance(t *exec.Task) float64 {
	p := t.Program()
	switch sinks := sinksOf(p, c.Failures, false); {
	case hasPosition(p) && len(sinks) == 0, c.failuresAreWritten(t) && (p[c.Node].Calls.Saved == "" || t.MaxFailed > 0):
		return 0
	case len(sinksOf(p, c.Failures, true)) > 0:
		return cmp.Or(c.MaxFailed, 0.5)
	}
	return c.MaxFailed
}

// failuresAreWritten reports whether the failures have outputs, and an earlier try has published them all.
func (c *Operator) failuresAreWritten(t *exec.Task) bool {
	sinks := sinksOf(t.Program(), c.Failures, false)
	return len(sinks) > 0 && !slices.ContainsFunc(sinks, func(sink int) bool { return !slices.Contains(t.Published, sink) })
}

// advice says how a job without tolerance can get past a failed call.
func (c *Operator) advice(t *exec.Task) string {
	switch p := t.Program(); {
	case len(sinksOf(p, c.Failures, false)) > 0:
		return "an earlier try has already written the output of the failures: repeat the command once the service is back, " +
			"or quarantine the record with --max-failed-records"
	case hasPosition(p):
		return "the job reads only what is new and would never read this record again, so whatever MaxFailed says, its position does not advance: " +
			"repeat the command once the service is back, or write the failures, the operator's second dataset, to an output that appends"
	}
	return "to go on, write the failures, the operator's second dataset, to an output"
}

// warnOfSkippedResults warns if an earlier try has published only the results of the calls. Nothing says which calls had failed.
func (c *Operator) warnOfSkippedResults(t *exec.Task) {
	p := t.Program()
	isPublished := func(node int) bool {
		return slices.ContainsFunc(sinksOf(p, node, false), func(sink int) bool { return slices.Contains(t.Published, sink) })
	}
	if isPublished(c.Results) && !isPublished(c.Failures) && len(sinksOf(p, c.Failures, false)) > 0 {
		t.Warnings.Add(c.Node, fmt.Sprintf("%v: an earlier try has written the results but not the failures, so a request that failed then and succeeds now "+
			"is in neither output: to prevent this, give the run a name (--id)", p[c.Node]))
	}
}

// Options returns what the checkpoints after the calls depend on, besides the calls' name. A job with a position must not use one that lacks
// the records of failed calls, unless it writes these failures. The text is empty for a job that can't have made such a checkpoint.
func (c *Operator) Options(p exec.Program) string {
	if !hasPosition(p) || c.MaxFailed == 0 && len(sinksOf(p, c.Failures, true)) == 0 {
		return ""
	}
	return fmt.Sprint("writes failures: ", len(sinksOf(p, c.Failures, false)) > 0)
}

func hasPosition(p exec.Program) bool {
	return slices.ContainsFunc(p, func(op *exec.Operator) bool { return op.Source != nil && op.Source.OnlyNew })
}

// sinksOf returns the sinks to which the records of a node flow. sides says whether they flow through side inputs.
func sinksOf(p exec.Program, node int, sides bool) (sinks []int) {
	reached := map[int]bool{node: true}
	isReached := func(id int) bool { return reached[id] }
	for _, op := range p[node+1:] {
		reached[op.ID] = slices.ContainsFunc(op.Inputs, isReached) || sides && slices.ContainsFunc(op.Sides, isReached)
		if reached[op.ID] && op.Sink != nil {
			sinks = append(sinks, op.ID)
		}
	}
	return sinks
}

package lead

import (
	"testing"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// TestStopAfterSubmission checks that a job keeps the mark of a stop that a step finds once the job is stored.
func TestStopAfterSubmission(t *testing.T) {
	for _, cause := range []error{fault.Stopf("no proof"), fault.Permanentf("no table")} {
		w := newWorld(t)
		one := w.workers(at(api.Step_LIST, hangs))[0]
		w.offer(connectors())
		w.pass(slowAfter)
		one.end(func(*api.Step) *api.AttemptEnded {
			result := &api.Result{Step: &api.StepResult{Conclusive: true}}
			return &api.AttemptEnded{Error: api.ErrorOf(cause), Result: result}
		})
		if err := w.job("a").Err(); err == nil || fault.IsStop(err) != fault.IsStop(cause) {
			t.Errorf("%v: the job has the error %v, and IsStop is %v", cause, err, fault.IsStop(err))
		}
	}
}

package runsim

import (
	"context"
	"slices"

	"fletch/engine"
	"fletch/local"
	"fletch/report"
	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// tool runs a command of the group "fletch runs". It implements sched.Program.
type tool struct {
	*process
	use       func(context.Context, *engine.Job) error
	succeeded func()
}

// newTool returns a tool with the job of an invocation and the flag --id, or nil if there is no such job.
func (w *world) newTool(in invocation, name, id string) *tool {
	j := w.jobFor(in)
	if j == nil {
		return nil
	}
	t := &tool{process: w.newProcess(in, j), succeeded: func() {}}
	t.name, t.config.RunID = name, id
	return t
}

func (t *tool) Main(ctx context.Context, self *sched.Process) { t.main(ctx, self, t.use) }

func (t *tool) Ended(killed bool) {
	t.exit()
	switch {
	case killed:
		t.logf("killed")
	case t.err != nil:
		t.logf("failed: %v", t.err)
		t.checkMessage(t.err.Error())
	default:
		t.succeeded()
	}
	t.checkExpectation(killed)
}

// listRuns returns the IDs of a job's runs, the oldest first: all, or those in some states.
func (w *world) listRuns(job string, states ...report.RunState) (ids []string) {
	t := w.newTool(w.invoke(&command{job: job, night: w.supplier.night}, script.Event{"list", "succeeds"}), "list", "")
	if t == nil || !w.hasRun(job) {
		return nil
	}
	var list report.Runs
	t.use = func(ctx context.Context, job *engine.Job) (err error) {
		list, err = local.Runs(ctx, job, t.config)
		return err
	}
	t.start(t)
	for _, r := range list.Runs {
		if r.Job == job && (len(states) == 0 || slices.Contains(states, r.State)) {
			t.logf("%s %s", r.RunID, r.State)
			ids = append(ids, r.RunID)
		}
	}
	return ids
}

package runsim

import (
	"context"
	"slices"

	"fletch/engine"
	"fletch/local"
	"fletch/report"
	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// tool runs a command of the group "fletch runs". It implements sched.Program.
type tool struct {
	*process
	use func(context.Context, *engine.Job) error
}

// newTool returns a tool with the job of a command and the flag --id, or nil if there is no such job.
func (w *world) newTool(c *command, options script.Event, name, id string) *tool {
	j := w.jobFor(c, w.pipeline, options)
	if j == nil {
		return nil
	}
	t := &tool{process: w.newProcess(c, j)}
	t.name, t.config.RunID = name, id
	t.config.Redo, t.config.Rebuild = false, false
	return t
}

func (t *tool) Main(ctx context.Context, self *sched.Process) { t.main(ctx, self, t.use) }

func (t *tool) Ended(killed bool) { t.exit(killed) }

// unfinishedRuns returns the IDs of the runs of a job that Fletch lists as not ended, the oldest first.
func (w *world) unfinishedRuns(job string) (ids []string) {
	t := w.newTool(&command{job: job, night: w.supplier.night}, nil, "list", "")
	if t == nil || !w.hasTried(job) {
		return nil
	}
	var list report.Runs
	t.use = func(ctx context.Context, job *engine.Job) (err error) {
		list, err = local.Runs(ctx, job, t.config)
		return err
	}
	t.start(t)
	states := []report.RunState{report.RunUnfinished, report.RunFailed, report.RunRunning}
	for _, r := range list.Runs {
		if r.Job == list.Job && slices.Contains(states, r.State) {
			ids = append(ids, r.RunID)
		}
	}
	return ids
}

// abandon plays one try to give up a run that has not succeeded.
func (w *world) abandon(e script.Event) {
	ids := w.unfinishedRuns(jobOf(e))
	i := chosen(e, ids)
	if i < 0 {
		w.skip()
		return
	}
	if e.Has("overlap") {
		w.scheduler.Thaw()
	}
	w.abandonRun(jobOf(e), ids[i], e)
}

// abandonRun gives up a run, which its user then no longer repeats. An output among the options is unreachable.
func (w *world) abandonRun(job, id string, options script.Event) {
	first := &command{job: job, night: w.supplier.night}
	var name string
	for _, r := range w.runs {
		if r.id == id {
			first, name = r.first, r.name
		}
	}
	t := w.newTool(first, options, "abandon "+id, id)
	if t == nil {
		return
	}
	t.unreachable = w.output(options)
	t.use = func(ctx context.Context, job *engine.Job) error {
		_, err := local.Abandon(ctx, job, t.config, func(string) bool { return true })
		for _, c := range w.commands {
			c.done = c.done || err == nil && (c == first || c.id == id)
		}
		return err
	}
	w.model.Unusual()
	isUndisturbed := w.scheduler.Quiet() && len(options) <= 1 && w.onlyUnusual("abandon")
	if t.start(t); isUndisturbed && t.err == nil && name != "" {
		w.checkDiscarded(name, t.job)
	}
}

// checkDiscarded requires that no database has staged rows of an abandoned run.
func (w *world) checkDiscarded(run string, j *job) {
	for _, o := range j.outputs {
		if db, ok := o.Output.(*backend.Database); ok && db.Stages(run) && !w.happened("delay", "freeze", "stall") {
			w.report(&oracle.Violation{Kind: "stray", Detail: o.name + " has staged rows of " + run})
		}
	}
}

package runsim

import (
	"context"
	"slices"

	"fletch/engine"
	"fletch/local"
	"fletch/report"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// abandon plays one try to give up a run that has not succeeded.
func (w *world) abandon(e script.Event) {
	runs := w.listRuns(jobOf(e), report.RunUnfinished, report.RunFailed, report.RunRunning)
	if len(runs) == 0 {
		w.skip()
		return
	}
	if e.Has("overlap") {
		w.scheduler.Thaw()
	}
	w.giveUpRun(chosen(e, runs), e) //nolint:errcheck // the run stays unfinished
}

// giveUpRun abandons a run, which its user then no longer repeats. An output among the options is unreachable.
func (w *world) giveUpRun(run string, options script.Event) error {
	t := w.newTool(w.invoke(w.ownerOf(run), options), "abandon "+run, run)
	if t == nil {
		return nil
	}
	t.unreachable = w.output(options)
	result, abandonment, alone := t.abandons(), w.model.Abandon(run), w.scheduler.Quiet()
	t.succeeded = func() {
		t.logf("succeeded: %v %q", result.Outputs, result.Notes)
		for _, c := range w.commands {
			c.done = c.done || c.name == run || c == t.command
		}
		w.observe()
		w.report(abandonment.Succeed(w.findings(result.Outputs, alone && !t.self.Hit())))
	}
	t.start(t)
	return t.err
}

// abandons makes the tool abandon what its --id names. The result is set once it has ended.
func (t *tool) abandons() *report.Abandoned {
	var result report.Abandoned
	t.use = func(ctx context.Context, job *engine.Job) (err error) {
		result, err = local.Abandon(ctx, job, t.config, func(question string) bool {
			t.logf("asks: %s", question)
			return true
		})
		return err
	}
	return &result
}

func (w *world) findings(reported []report.AbandonedOutput, undisturbed bool) (findings []oracle.Finding) {
	for _, r := range reported {
		i := slices.IndexFunc(w.outputs, func(o *output) bool { return o.contains(r.Path) })
		if i < 0 {
			continue
		}
		o := w.outputs[i]
		if r.Error != "" {
			w.facts = append(w.facts, "unreachable")
		}
		f := oracle.Finding{
			Output:    o.URL(),
			Published: r.State == "published",
			Missing:   r.State == "missing",
			Reached:   r.Error == "",
		}
		// These events may separate staged rows from their record.
		if undisturbed && !w.happened("remove", "restore", "vacuum") {
			f.Staged = oracle.Unstamp(o.AllRows())
		}
		findings = append(findings, f)
	}
	return findings
}

// clearLeftovers applies if the record was in a removed output, a backup has brought back a reservation, or the
// other protocol is blocked by what a crash has left.
func (s *stop) clearLeftovers() func() {
	if !s.happened("remove", "restore", "switch") {
		return nil
	}
	return func() {
		t := s.newTool(*s.next, "abandon", "")
		result := t.abandons()
		t.succeeded = func() { t.logf("succeeded: %q", result.Notes) }
		t.start(t)
	}
}

package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/commit/runs"
	"fletch/internal/driver/commit/steps/overview"
	"fletch/report"
)

// Runs describes the run that the job names, with its inputs and files, or else all runs and the unread input. It
// changes nothing, and waits for no lease. What can't be read is in the result. The error may be a *plan.ResumeError.
func (j *Job) Runs(ctx context.Context) (report.Runs, error) {
	id := j.Graph.Run.ID
	in, err := j.inspect(ctx)
	if err != nil {
		return report.Runs{}, err
	}
	all := overview.Runs(in.facts, id != "")
	in.out.Runs = slices.DeleteFunc(all, func(r report.Run) bool { return id != "" && r.RunID != id })
	if id == "" && j.Graph.OnlyNew() {
		in.out.Unread = in.unread(ctx)
	}
	return in.out, context.Cause(ctx)
}

// inspection is what a job's record and outputs have said.
type inspection struct {
	job    *Job
	record *runs.Snapshot // nil if there is none, or it can't be read
	facts  overview.Facts
	out    report.Runs
}

// answerTimeout is how long an inspection waits for the first answer of a store, where a job would outlast an outage.
const answerTimeout = 20 * time.Second

// inspect reads the record before the outputs, so that it can't miss a run that ends meanwhile.
func (j *Job) inspect(ctx context.Context) (*inspection, error) {
	in := &inspection{job: j, facts: overview.Facts{Graph: j.Graph}, out: report.Runs{Job: j.Graph.Job}}
	if run := j.Graph.Run; run.ID != "" {
		_, err := runs.KeepTime(ctx, j.Graph, true)
		if errors.As(err, new(*plan.ResumeError)) {
			return nil, err
		}
		in.fail(err)
	} else if run.TimesDir != "" {
		in.warn("an output's path depends on job.Submitted(), so only fletch runs show --id NAME finds a run there")
	}
	in.fail(in.readRecord(ctx))
	in.readOutputs(ctx)
	return in, nil
}

// reader returns a job that only reads, as a try of the run with a name.
func (j *Job) reader(name string) *Job {
	g := *j.Graph
	g.Run, g.Checkpoints = new(*g.Run), nil
	g.Run.ID = name
	reader := j.Listed(&g)
	reader.ReadOnly = true
	return reader
}

func (in *inspection) fail(err error) {
	if err != nil {
		in.out.Errors = append(in.out.Errors, mask.Own().Text(err.Error()))
	}
}

func (in *inspection) warn(format string, args ...any) {
	in.out.Warnings = append(in.out.Warnings, fmt.Sprintf(format, args...))
}

func (in *inspection) readRecord(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	snapshot, err := in.job.reader(in.job.ID).readRecord(ctx) // any name leads to the record
	if snapshot == nil || err != nil {
		return err
	}
	in.record, in.facts.Recorded = snapshot, snapshot.Runs
	for _, r := range snapshot.Runs {
		if r.Holder != nil && !lease.Ended(r.Holder.Lease.Process) {
			in.facts.Running = append(in.facts.Running, r.Holder.Job)
		}
	}
	return nil
}

func (in *inspection) readOutputs(ctx context.Context) {
	sinks := slices.DeleteFunc(in.job.Graph.Sinks(), func(n *plan.Node) bool { return !n.Lasts() })
	outputs, errs := make([]overview.Output, len(sinks)), make([]error, len(sinks))
	var reading sync.WaitGroup
	for i, n := range sinks {
		outputs[i] = overview.Output{Sink: n, Path: mask.Own().Text(withoutCredentials(n.Sink.Path))}
		if n.StoresState() {
			reading.Go(func() { errs[i] = named(n, in.readOutput(ctx, &outputs[i])) })
		}
	}
	reading.Wait()
	in.facts.Outputs, in.out.Outputs = outputs, make([]string, len(outputs))
	for i := range outputs {
		path, h := outputs[i].Path, outputs[i].History
		in.out.Outputs[i] = path
		in.fail(errs[i])
		if h != nil && h.Incomplete {
			in.warn("%s has lost a page of its ledger, so it does not know all its runs", path)
		}
		if h != nil && h.Unnamed > 0 {
			in.warn("%s has consumed %s of unknown runs", path, units.Plural(int(h.Unnamed), "file"))
		}
	}
}

func withoutCredentials(name string) string { return (&plan.Input{Patterns: []string{name}}).Name() }

// readOutput begins again if a commit replaces a page that it has yet to read.
func (in *inspection) readOutput(ctx context.Context, o *overview.Output) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	late := time.AfterFunc(answerTimeout, func() { cancel(fmt.Errorf("no answer within %v", answerTimeout)) })
	defer late.Stop()
	for tries := 1; ; tries++ {
		err := in.job.withLedger(ctx, o.Sink, func(l *ledger.Ledger) error {
			late.Stop()
			h, err := l.History(ctx)
			if err == nil {
				o.History, o.State = h, l.Manifest.State
			}
			return err
		})
		if !errors.Is(err, ledger.ErrOutdated) || tries == maxListings {
			return err
		}
	}
}

package overview

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
	"fletch/report"
)

// run has the facts about one run.
type run struct {
	runName
	submitted int64
	traces    []trace   // by output
	recorded  *runs.Run // nil if the record lacks it
}

func (r *run) entries() (all []*ledger.Entry) {
	for _, t := range r.traces {
		all = append(all, t.entries...)
	}
	return all
}

// describe returns the run without its inputs and files. replaced is by output.
func (r *run) describe(f *Facts, replaced []replacements) report.Run {
	out := report.Run{RunID: r.id, Job: r.job, Submitted: timeOf(r.submitted), Outputs: []report.RunOutput{}}
	for i := range f.Outputs {
		o, quarantined := r.output(f, i, replaced[i])
		out.Outputs, out.Quarantined = append(out.Outputs, o), max(out.Quarantined, quarantined)
	}
	latest := r.latestRepair(f)
	isLatest := func(e *ledger.Entry) bool { return e.Repaired == latest.Repaired }
	for i, t := range r.traces {
		o := &out.Outputs[i]
		hasRows := o.State == report.OutputPublished || o.State == report.OutputCompacted
		if hasRows && latest.Repair == plan.Redo && !slices.ContainsFunc(t.entries, isLatest) {
			o.State = report.OutputOutdated
			advice := r.redoAdvice(f, "redo it again")
			out.Notes = append(out.Notes, o.Path+" has its rows from before the latest redo: "+advice)
		}
	}
	out.State, out.Repaired = r.stateIn(out.Outputs), timeOf(latest.Repaired)
	switch {
	case latest.Repair == plan.Redo && out.State == report.RunSucceeded:
		out.State = report.RunRedone
	case latest.Repair == plan.Rebuild:
		out.Notes = append(out.Notes, "it is a rebuild from all input")
	case rewrites(latest):
		out.Notes = append(out.Notes, "it has rewritten the rows of earlier runs")
	}
	if state, note := r.stateInRecord(f, out.State); note != "" {
		out.State, out.Notes = state, append(out.Notes, note)
	}
	return out
}

// latestRepair returns the entry of the run's latest repair that no restore has undone, or else any such entry of the
// run. It returns an empty one if there is none.
func (r *run) latestRepair(f *Facts) *ledger.Entry {
	latest := &ledger.Entry{}
	for i, t := range r.traces {
		for _, e := range t.entries {
			if fate, _ := f.Outputs[i].History.Fate(e); fate != ledger.Undone && e.Repaired >= latest.Repaired {
				latest = e
			}
		}
	}
	return latest
}

// output says what an output has of the run. The record may be out of date, so the output's own word comes first.
func (r *run) output(f *Facts, i int, replaced replacements) (_ report.RunOutput, quarantined int64) {
	o, t := &f.Outputs[i], &r.traces[i]
	isOvertaken := r.submitted < replaced.all && r.mayHaveWritten()
	out := report.RunOutput{Path: o.Path, State: t.state(o.History, replaced, isOvertaken)}
	rows, quarantined := t.totals()
	if len(t.entries) > 0 {
		out.Rows = &rows
	}
	decided := r.recorded.Output(runs.Key(f.Graph, o.Sink))
	isCommitted := slices.Contains(o.State.Commits, decided.ID)
	switch {
	case o.History != nil && !t.exists() && !r.isExpectedIn(f.Graph, o.Sink):
		out.State = report.OutputUnused
	case decided.State == runs.Begun || decided.State == runs.Lost:
	case isCommitted && out.State == report.OutputMissing: // the commit has no entry
		out.State = report.OutputPublished
	case decided.State == runs.Published && !o.Sink.StoresState():
		out.State = report.OutputPublished
	case decided.Pending() && !isCommitted && (o.History != nil || decided.State != runs.Committing):
		staged := decided.Totals(o.Sink.ID)
		out.State, out.Rows, quarantined = report.OutputStaged, &staged.Rows, staged.Quarantined
		if decided.State == runs.Refused {
			out.State = report.OutputRefused
		}
	}
	return out, quarantined
}

// mayHaveWritten is false for a run that has never got as far as its commit.
func (r *run) mayHaveWritten() bool {
	isDecided := r.recorded != nil && (r.recorded.IsDecided() || r.recorded.Stays)
	return isDecided || slices.ContainsFunc(r.traces, trace.exists)
}

// isExpectedIn reports whether a sink should have the run's rows. One that was added to the job should catch up, but
// not with compactions or the runs of other jobs.
func (r *run) isExpectedIn(g *plan.Graph, sink *plan.Node) bool {
	entries := r.entries()
	if r.job == g.Job && !slices.ContainsFunc(entries, rewrites) {
		return true
	}
	key := runs.OutputKey(g, sink)
	return slices.ContainsFunc(entries, func(e *ledger.Entry) bool { return slices.Contains(e.Outputs, key) })
}

func rewrites(e *ledger.Entry) bool { return e.Kind == ledger.Copy || e.Rewrites }

// stateIn returns the state that follows from the outputs.
func (r *run) stateIn(outputs []report.RunOutput) report.RunState {
	has := func(states ...report.OutputState) bool {
		return slices.ContainsFunc(outputs, func(o report.RunOutput) bool { return slices.Contains(states, o.State) })
	}
	hasRows := has(report.OutputPublished, report.OutputCompacted)
	lacksRows := has(report.OutputUndone, report.OutputMissing)
	switch {
	case hasRows && lacksRows, has(report.OutputOutdated):
		return report.RunPartial
	case hasRows:
		return report.RunSucceeded
	case has(report.OutputUndone):
		return report.RunUndone
	case has(report.OutputReplaced) && (!lacksRows || r.recorded == nil):
		return report.RunReplaced
	case r.recorded != nil && r.recorded.Stays:
		return report.RunSucceeded
	}
	return report.RunFailed
}

// stateInRecord corrects the state that follows from the outputs. The note is empty if there is nothing to do.
func (r *run) stateInRecord(f *Facts, state report.RunState) (_ report.RunState, note string) {
	recorded := cmp.Or(r.recorded, &runs.Run{})
	switch {
	case recorded.Holder != nil && slices.Contains(f.Running, recorded.Holder.Job):
		return report.RunRunning, fmt.Sprintf("job %s holds its lease", recorded.Holder.Job)
	case recorded.IsPending():
		const text = "its %s is unfinished: repeat its command, or give it up with fletch runs abandon"
		return report.RunUnfinished, fmt.Sprintf(text, cmp.Or(string(recorded.Repair), "commit"))
	case state == report.RunPartial && r.job == f.Graph.Job && len(r.entries()) > 0 && r.latestRepair(f).Repair == "":
		return state, r.redoAdvice(f, "--redo adds its rows to the outputs that lack them")
	case recorded.Repair != "" && !recorded.IsDecided() && !recorded.Stays:
		return state, fmt.Sprintf("its latest %s has failed before its commit", recorded.Repair)
	}
	return state, ""
}

// redoAdvice returns the usual advice, unless a compaction would stop a redo.
func (r *run) redoAdvice(f *Facts, usual string) string {
	const why = "it was compacted and can't be redone, so "
	switch {
	case !r.isCompacted(f):
		return usual
	case f.Graph.OnlyNew():
		return why + newfiles.RebuildAdvice
	}
	return why + "repeat the job's runs with new outputs"
}

func (r *run) isCompacted(f *Facts) bool {
	for i, t := range r.traces {
		for _, e := range t.entries {
			if fate, _ := f.Outputs[i].History.Fate(e); fate == ledger.Compacted && e.Rows > 0 {
				return true
			}
		}
	}
	return false
}

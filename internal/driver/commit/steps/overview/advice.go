package overview

import (
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
	"fletch/report"
)

// gapNote says what follows from the gaps of an abandoned run.
func (r *run) gapNote(f *Facts, state report.RunState) string {
	g := f.Graph
	i := slices.IndexFunc(r.gaps, func(gap *runs.Gap) bool { return gap.Output.SinkIn(g) != nil })
	switch {
	case i < 0:
		return "its rows are missing from an output that the job no longer has"
	case r.gaps[i].Repair == plan.Rebuild:
		return "its rebuild was abandoned, so some outputs keep older rows: " + newfiles.RebuildAdvice
	case r.gaps[i].Repair == plan.Redo:
		return "its redo was abandoned, so some outputs keep older rows: " + r.redoAdvice(f, "repeat it with --redo")
	case r.gaps[i].Name == "" && !g.OnlyNew():
		return "some outputs lack its rows"
	case state == report.RunFailed && isSkipped(f, r.gaps[i]):
		return "no output has its rows, and later runs have skipped its input: " + newfiles.RebuildAdvice
	case state == report.RunFailed && g.OnlyNew():
		return "no output is known to have its rows, so its input counts as new"
	}
	return r.redoAdvice(f, "--redo adds its rows to the outputs that lack them")
}

func isSkipped(f *Facts, gap *runs.Gap) bool {
	skips := func(e *ledger.Entry) bool { return e.Job == f.Graph.Job && e.Skips.Has(gap.ID()) }
	return slices.ContainsFunc(f.Outputs, func(o Output) bool {
		return o.History != nil && slices.ContainsFunc(o.History.Present(), skips)
	})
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

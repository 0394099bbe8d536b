package overview

import (
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/report"
)

// trace is what one output stores of one run.
type trace struct {
	// entries are those whose rows the output has, or else the latest one.
	entries []*ledger.Entry
	byLabel report.OutputState // empty if the output lacks the run's name
}

func (t trace) exists() bool { return len(t.entries) > 0 || t.byLabel != "" }

// state needs to know whether a later run has replaced what this one may have written, with or without a trace.
func (t trace) state(h *ledger.History, replaced replacements, isOvertaken bool) report.OutputState {
	switch {
	case h == nil:
		return report.OutputUnknown
	case len(t.entries) > 0:
		return stateOf(t.entries[len(t.entries)-1], h, replaced)
	case isOvertaken:
		return report.OutputReplaced
	case t.byLabel != "":
		return t.byLabel
	case h.Incomplete:
		return report.OutputUnknown
	}
	return report.OutputMissing
}

func stateOf(e *ledger.Entry, h *ledger.History, replaced replacements) report.OutputState {
	switch fate, _ := h.Fate(e); {
	case fate == ledger.Undone:
		return report.OutputUndone
	case !h.Has(e) || replaced.coversPartitions(e):
		return report.OutputReplaced
	case fate == ledger.Compacted:
		return report.OutputCompacted
	}
	return report.OutputPublished
}

func (t trace) totals() (rows, quarantined int64) {
	for _, e := range t.entries {
		rows += e.Rows
		quarantined += e.Quarantine.Rows
	}
	return rows, quarantined
}

// replacements says which runs have replaced the rows of an output.
type replacements struct {
	all        int64                    // the time of the latest that has replaced all of them
	partitions map[string]*ledger.Entry // the latest for each partition
}

func replacementsIn(h *ledger.History) replacements {
	r := replacements{partitions: map[string]*ledger.Entry{}}
	if h == nil {
		return r
	}
	for _, e := range h.Present() {
		if e.Replaces {
			r.all = e.Submitted
		}
		for _, f := range e.Files {
			if f.Replaces != "" {
				r.partitions[f.Replaces] = e
			}
		}
	}
	return r
}

// coversPartitions reports whether later entries have replaced all partitions that an entry has written.
func (r replacements) coversPartitions(e *ledger.Entry) bool {
	stays := func(f plan.Written) bool { return r.partitions[f.Replaces] == nil || r.partitions[f.Replaces] == e }
	return len(e.Files) > 0 && !slices.ContainsFunc(e.Files, stays)
}

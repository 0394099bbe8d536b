package oracle

import (
	"slices"
	"strings"
)

// ofRepairs has a phrase of each warning that a repair may print. None of them excuses wrong rows.
var ofRepairs = []string{
	"had other arguments: the redo uses",
	"the redo also reads files that no run has read",
	"the redo leaves out files of other runs",
	"has rows whose inputs are unknown",
}

// warnOfRepair reports whether a warning is a justified one about a repair or a gap.
func (t *Try) warnOfRepair(text string) bool {
	mentions := func(phrase string) bool { return strings.Contains(text, phrase) }
	if t.GivesUp && (mentions("--adopt keeps these rows") || mentions("--adopt skips the commits")) {
		t.model.place(t.Outputs[0]).keepsOutdated = t.model.tick()
		return true
	}
	if mentions("has rows that were repaired in the job's other outputs") {
		// A job reads its outputs one after another, so a repair in between looks the same.
		overlaps := func(other *Try) bool { return other != t && other.Repair != "" && other.outlasts(t.started) }
		return slices.ContainsFunc(t.model.tries, overlaps) ||
			slices.ContainsFunc(t.Outputs, func(name string) bool { return mentions(name) && t.lacksRepair(name) })
	}
	if mentions("also had an output that this job lacks") {
		return t.model.hadOtherOutputs(t.Name, t.Outputs)
	}
	if slices.ContainsFunc(t.model.batches, func(b *Batch) bool { return t.isSuperseded(b, mentions) }) {
		return true
	}
	if mentions(deferral) {
		return t.Repair == Redo && len(t.source.repaired) > 0
	}
	return t.Repair != "" && slices.ContainsFunc(ofRepairs, mentions) ||
		slices.ContainsFunc(t.model.abandonments, func(a *Abandonment) bool { return mentions(gapWarning(a.run)) })
}

// lacksRepair reports whether an output lacks a repair that has reached another one.
func (t *Try) lacksRepair(name string) bool {
	return slices.ContainsFunc(without(t.model.batches, t.model.batchesIn(name)), func(b *Batch) bool {
		hasIt := func(other string) bool { return other != name && b.landed[other] }
		return b.repair != "" && slices.ContainsFunc(t.Outputs, hasIt)
	})
}

// isSuperseded reports whether a warning names a repair that a rebuild may have given up, and an output without either.
func (t *Try) isSuperseded(b *Batch, mentions func(string) bool) bool {
	if b.repair == "" || b.computed == 0 || !mentions(gapWarning(b.Run)) {
		return false
	}
	supersedes := func(other *Batch) bool {
		return other.repair == Rebuild && other.Run != b.Run && other.try.outlasts(b.computed)
	}
	return slices.ContainsFunc(t.model.batches, supersedes) && slices.ContainsFunc(t.Outputs, func(name string) bool {
		present := t.model.batchesIn(name)
		return mentions(name) && !slices.Contains(present, b) && !slices.ContainsFunc(present, supersedes)
	})
}

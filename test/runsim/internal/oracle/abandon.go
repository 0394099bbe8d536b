package oracle

import (
	"slices"
	"strings"
)

// Abandonment is one try to give up a run.
type Abandonment struct {
	model   *Model
	run     string
	started tick
	batches []*Batch // that the run had computed by then
}

// abandoned is the reason for which an abandonment bars a batch.
const abandoned = "its run was abandoned"

// Finding is what an abandonment reports about an output.
type Finding struct {
	Output             string
	Published, Missing bool // neither if that is unknown
	Reached            bool
	// Staged has the uncommitted rows that the output still stores, unless a running job may have written them.
	Staged []Stored
}

// Abandon records that a command starts to abandon a run.
func (m *Model) Abandon(run string) *Abandonment {
	a := &Abandonment{model: m, run: run, started: m.tick()}
	a.batches = filter(m.batches, func(b *Batch) bool { return b.Run == run && b.computed != 0 })
	m.abandonments = append(m.abandonments, a)
	return a
}

// Succeed checks rule 13. The outputs must have been observed since the command has ended.
func (a *Abandonment) Succeed(findings []Finding) *Violation {
	for _, f := range findings {
		for _, b := range a.batches {
			if f.Missing || f.Reached && f.Published {
				b.barred[f.Output] = abandoned
			}
			isStaged := !b.landed[f.Output] && slices.Contains(a.model.batchesOf(f.Staged), b)
			if f.Reached && isStaged && a.hasOneRecord() {
				return violationf(Stray, f.Output, "%v is still staged", b)
			}
		}
		if !a.isTrue(f) {
			return violationf(Untrue, f.Output, "has %v", a.model.batchesIn(f.Output))
		}
	}
	return nil
}

// hasOneRecord reports whether all tries had the same outputs, which determine the place of their record.
func (a *Abandonment) hasOneRecord() bool {
	return !a.model.hadOtherOutputs(a.run, a.batches[0].try.Outputs)
}

// isTrue reports whether a finding holds for any try that may be the unfinished one.
func (a *Abandonment) isTrue(f Finding) bool {
	m := a.model
	isConcurrent := func(b *Batch) bool { return b.computed > a.started }
	if len(a.batches) == 0 || slices.ContainsFunc(m.batches, isConcurrent) {
		return true
	}
	present := filter(m.batchesIn(f.Output), func(b *Batch) bool { return b.Run == a.run })
	if f.Published && f.Reached {
		return len(present) > 0 || slices.ContainsFunc(a.batches, func(b *Batch) bool {
			covers := func(other *Batch) bool { return other.landed[f.Output] && other.covers(b) && other != b }
			isGone := b.try.Replaces || m.place(f.Output).deleted[b.rows()[0]] || slices.ContainsFunc(m.batches, covers)
			return b.landed[f.Output] && isGone
		})
	}
	// An output that misses a repair has the rows from before it.
	return !f.Missing || len(present) == 0 || slices.ContainsFunc(m.tries, func(t *Try) bool {
		return t.Name == a.run && t.Repair != "" && t != present[0].try && t.outlasts(present[0].computed)
	})
}

func gapWarning(run string) string { return "run " + run + ", which was abandoned" }

func (t *Try) hasNamed(a *Abandonment) bool {
	return strings.Contains(t.run.printed, gapWarning(a.run))
}

// gapOf returns an abandoned run that has committed a record only to other outputs than one, or nil. Of several, it
// prefers one that the try has named.
func (t *Try) gapOf(output string, r Row) (found *Abandonment) {
	m := t.model
	for _, a := range slices.Backward(m.abandonments) {
		if a.run == t.Name || t.Replaces { // these have to write the rows, or stop
			continue
		}
		for _, b := range m.batches {
			lacks := slices.Contains(b.try.Outputs, output) && !b.landed[output]
			named := t.hasNamed(a) // also if the output was added or restored
			if b.Run == a.run && len(b.landed) > 0 && (lacks || named) && b.hasRead(r) && (found == nil || named) {
				found = a
			}
		}
	}
	return found
}

// namesSuperseded reports whether the try has named the gap of a repair that has read a record, and that a rebuild has
// given up.
func (t *Try) namesSuperseded(output string, r Row) bool {
	printed := func(phrase string) bool { return strings.Contains(t.run.printed, phrase) }
	return slices.ContainsFunc(t.model.batches, func(b *Batch) bool {
		return b.hasRead(r) && !b.landed[output] && t.isSuperseded(b, printed)
	})
}

// checkGaps checks rule 14.
func (t *Try) checkGaps(name string) *Violation {
	for _, r := range t.lacking(t.model.place(name)) {
		a := t.gapOf(name, r)
		if a != nil && a.started < t.run.began && !t.run.limited && !t.hasNamed(a) {
			return violationf(Unmentioned, name, "lacks the rows of %s", gapWarning(a.run))
		}
	}
	return nil
}

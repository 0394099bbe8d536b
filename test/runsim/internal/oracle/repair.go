package oracle

import (
	"cmp"
	"slices"
	"strings"
)

// Repair is a kind of command that replaces committed rows. It is empty for an ordinary one.
type Repair string

// The repairs.
const (
	Redo    Repair = "redo"
	Rebuild Repair = "rebuild"
)

// covers reports whether a batch takes the place of another one.
func (b *Batch) covers(old *Batch) bool {
	return b.repair == Redo && old.Run == b.Run || b.repair == Rebuild && old.try.Job == b.try.Job
}

// observeCommit checks rules 8 to 10 against the rows that an output has after at most one commit. It returns the
// batch that has arrived, if any.
func (m *Model) observeCommit(name string, rows []Stored) (*Batch, *Violation) {
	before, after := m.batchesIn(name), m.batchesOf(rows)
	arrived := without(after, before)
	if len(arrived) == 0 {
		return nil, nil // rule 2 applies
	}
	b := arrived[0]
	if len(arrived) > 1 {
		return nil, violationf(Torn, name, "one commit has added %v", arrived)
	}
	v := b.checkArrival(name, rows)
	for _, old := range before {
		v = cmp.Or(v, b.checkEffect(name, old, slices.Contains(after, old)))
	}
	if b.repair == Rebuild {
		clear(m.place(name).deleted)
		m.place(name).warned = true // nothing is left of a surprise
	}
	return b, v
}

// checkArrival checks the rows that a batch has brought to an output.
func (b *Batch) checkArrival(name string, rows []Stored) *Violation {
	if why := b.barred[name]; why != "" {
		return violationf(Revived, name, "%v has landed, although %s", b, why)
	}
	if b.repair == Redo && b.ownTime {
		return violationf(Corrupt, name, "%v lacks the time of its run", b)
	}
	for _, r := range b.rows() {
		i := slices.IndexFunc(rows, func(s Stored) bool { return s.Row == r && s.Stamp.Batch == b.number })
		switch {
		case i < 0 && b.kept[r] && !b.try.replacesRegions(name):
			return violationf(Torn, name, "%v has landed without %+v", b, r)
		case i >= 0 && b.repair != "" && rows[i].Stamp.Code != b.try.Code:
			return violationf(Stale, name, "%v has a checkpoint of other code", b)
		}
	}
	return nil
}

func (t *Try) replacesRegions(output string) bool {
	return t.Replaces && slices.Contains(t.ByRegion, output)
}

// checkEffect checks what the commit of a batch has done to an older one.
func (b *Batch) checkEffect(name string, old *Batch, stays bool) *Violation {
	switch m := b.try.model; {
	case !b.covers(old) && !stays && !b.try.Replaces:
		return violationf(Erased, name, "%v has removed %v", b, old)
	case !b.covers(old):
		return nil
	case stays:
		return violationf(Torn, name, "%v has left rows of %v", b, old)
	case old.computed > b.computed:
		return violationf(Stale, name, "%v has replaced the newer %v", b, old)
	default:
		m.place(name).repaired[old.number] = m.tick()
	}
	for _, r := range old.rows() {
		if !b.hasRead(r) && !b.mayLose(r) {
			return violationf(Erased, name, "%v has replaced %v without reading %+v", b, old, r)
		}
	}
	return nil
}

// mayLose reports whether a repair may leave out a record, because the job upstream has withdrawn it.
func (b *Batch) mayLose(r Row) bool { return b.try.source.withdrawn[r.ID] }

// undoesRepair reports whether the rows of an output lack only batches that no command has reported, among them a repair.
func (m *Model) undoesRepair(name string, rows []Stored) bool {
	lost := without(m.batchesIn(name), m.batchesOf(rows))
	return slices.ContainsFunc(lost, func(b *Batch) bool { return b.repair != "" }) &&
		!slices.ContainsFunc(lost, func(b *Batch) bool { return b.reported[name] })
}

// Refuse records that a repair has stopped, and says that nothing has changed.
func (t *Try) Refuse() *Violation {
	for _, b := range t.model.batches {
		for _, name := range t.Outputs {
			if b.try != t || b.repair == "" {
				continue
			}
			if b.barred[name] = "it was refused"; b.landed[name] {
				return violationf(Late, name, "%v has landed, but was refused", b)
			}
		}
	}
	return nil
}

// checkRepaired checks rule 11.
func (t *Try) checkRepaired(name string) *Violation {
	output, present := t.model.place(name), t.model.batchesIn(name)
	if t.isOvertaken(name) {
		return nil
	}
	for _, b := range present {
		switch {
		case b.Run == t.Name && b.repair != "" && b.try.Code == t.Code:
			b.reported[name] = true
			if v := t.checkCurrent(name, b); v != nil {
				return v
			}
		case b.Run == t.Name, t.Repair == Rebuild && b.computed < t.started && b.try.Job == t.Job:
			return violationf(Stale, name, "the %s has left %v", t.Repair, b)
		}
	}
	for _, r := range t.owed {
		unchanged := t.source.has(r) && t.source.appeared[r] < t.started
		if unchanged && !output.has(r) && !output.dropped[r] && !output.deleted[r] {
			return violation(Missing, name, r)
		}
	}
	return nil
}

// isRedoneIn reports whether a redo has done the run's work for an output. Earlier runs have to catch up by themselves.
func (t *Try) isRedoneIn(name string) bool {
	return slices.ContainsFunc(t.model.batchesIn(name), func(b *Batch) bool { return b.Run == t.Name && b.repair == Redo })
}

// isOvertaken reports whether a later command has replaced what a repair is meant to write.
func (t *Try) isOvertaken(name string) bool {
	return slices.ContainsFunc(t.model.batchesIn(name), func(b *Batch) bool {
		concurrent := b.try != t && b.computed > t.started && (b.repair == Rebuild || b.repair == Redo && b.Run == t.Name)
		return concurrent || t.Replaces && b.Run != t.Name
	})
}

// checkCurrent checks that a batch has nothing that its source had replaced before the try.
func (t *Try) checkCurrent(name string, b *Batch) *Violation {
	for _, r := range b.rows() {
		if at := t.source.rewritten[r]; at != 0 && !t.source.has(r) && t.source.left[r] < t.started && at >= t.source.left[r] {
			return violation(Stale, name, r)
		}
	}
	return t.checkUpstream(name, b)
}

// checkUpstream checks rule 12 for one batch.
func (t *Try) checkUpstream(name string, b *Batch) *Violation {
	output := t.model.place(name)
	for _, r := range b.rows() {
		from := output.stored[r].Upstream.Batch
		if at := t.source.repaired[from]; at != 0 && at < t.started && at > output.keepsOutdated {
			return violationf(Stale, name, "%v has rows of %v, which is replaced", b, t.model.batches[from-1])
		}
	}
	return nil
}

// checkDownstream checks rule 12.
func (t *Try) checkDownstream(name string) (v *Violation) {
	for _, b := range t.model.batchesIn(name) {
		v = cmp.Or(v, t.checkUpstream(name, b))
	}
	return v
}

// findOwed returns the rows that a repair has to read. For a redo, these are all rows of the files from which any
// output has rows of the run.
func (t *Try) findOwed() []Row {
	rows := filter(t.source.rows(), t.Wants)
	if t.Repair == Rebuild {
		return rows
	}
	var own []*Batch
	for _, name := range t.Outputs {
		own = append(own, filter(t.model.batchesIn(name), func(b *Batch) bool { return b.Run == t.Name })...)
	}
	read := filter(rows, func(r Row) bool { return slices.ContainsFunc(own, func(b *Batch) bool { return b.hasRead(r) }) })
	return filter(rows, func(r Row) bool {
		return slices.ContainsFunc(read, func(other Row) bool {
			a, b := t.source.stored[r], t.source.stored[other]
			return a.Stamp == b.Stamp && (a.File == b.File || a.Stamp.Batch != 0)
		})
	})
}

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
		return slices.ContainsFunc(t.Outputs, func(name string) bool { return mentions(name) && t.lacksRepair(name) })
	}
	return t.Repair != "" && slices.ContainsFunc(ofRepairs, mentions) ||
		slices.ContainsFunc(t.model.abandonments, func(a *Abandonment) bool { return mentions(a.warning()) })
}

// lacksRepair reports whether an output lacks a repair that has reached another one.
func (t *Try) lacksRepair(name string) bool {
	return slices.ContainsFunc(without(t.model.batches, t.model.batchesIn(name)), func(b *Batch) bool {
		return b.repair != "" && slices.ContainsFunc(t.Outputs, func(other string) bool { return other != name && b.landed[other] })
	})
}

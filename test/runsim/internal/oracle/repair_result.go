package oracle

import (
	"cmp"
	"slices"
)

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
	output.redone[t.Name] = output.redone[t.Name] || t.Repair == Redo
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
		if unchanged && !output.has(r) && !output.dropped[r] && !output.deleted[r] && !t.defers() {
			return violation(Missing, name, r)
		}
	}
	return nil
}

// isRedoneIn reports whether a redo has done the run's work for an output. Earlier runs have to catch up by themselves.
func (t *Try) isRedoneIn(name string) bool {
	isDone := t.Incremental && t.model.place(name).redone[t.Name] // also if it had no rows, or they were deleted
	return isDone || slices.ContainsFunc(t.model.batchesIn(name), t.isRedoneBy)
}

func (t *Try) isRedoneBy(b *Batch) bool { return b.Run == t.Name && b.repair == Redo }

// isOvertaken reports whether a later command has replaced what a repair is meant to write.
func (t *Try) isOvertaken(name string) bool {
	return slices.ContainsFunc(t.model.batchesIn(name), func(b *Batch) bool {
		concurrent := b.try != t && b.computed > t.started && (b.repair == Rebuild || t.isRedoneBy(b))
		return concurrent || t.Replaces && b.Run != t.Name
	})
}

// checkCurrent checks that a batch has nothing that its source had replaced before the try.
func (t *Try) checkCurrent(name string, b *Batch) *Violation {
	for _, r := range b.rows() {
		if left := t.source.left[r]; left != 0 && left < t.started && t.source.rewritten[r] >= left {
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
	read := filter(rows, func(r Row) bool {
		return slices.ContainsFunc(own, func(b *Batch) bool { return b.hasRead(r) })
	})
	return filter(rows, func(r Row) bool {
		return slices.ContainsFunc(read, func(other Row) bool {
			a, b := t.source.stored[r], t.source.stored[other]
			return a.Stamp == b.Stamp && a.File == b.File
		})
	})
}

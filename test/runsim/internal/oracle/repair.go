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
	if lost := without(before, after); len(arrived) == 0 && len(lost) > 0 {
		arrived = m.emptyRepairOf(name, lost[0])
	}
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

// emptyRepairOf returns the latest repair without rows that may remove a batch from an output, if there is one.
func (m *Model) emptyRepairOf(name string, old *Batch) []*Batch {
	found := filter(m.batches, func(b *Batch) bool {
		needs := func(r Row) bool { return !b.mayLose(name, r) }
		return len(b.kept) == 0 && b.covers(old) && !slices.ContainsFunc(old.rows(), needs)
	})
	return found[max(len(found)-1, 0):]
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
	case b.computed != 0 && old.computed > b.computed:
		return violationf(Stale, name, "%v has replaced the newer %v", b, old)
	default:
		m.place(name).repaired[old.number] = m.tick()
	}
	for _, r := range old.rows() {
		if !b.hasRead(r) && !b.mayLose(name, r) {
			return violationf(Erased, name, "%v has replaced %v without reading %+v", b, old, r)
		}
	}
	return nil
}

// mayLose reports whether a repair may leave out a record, because the job upstream has withdrawn or replaced it.
func (b *Batch) mayLose(output string, r Row) bool {
	t := b.try
	isReplaced := t.source.repaired[t.model.place(output).stored[r].Upstream.Batch] != 0
	return t.source.withdrawn[r.ID] || isReplaced && t.defers()
}

// deferral is the warning of a redo that shares replaced rows with another run. The last one to be redone reads them.
const deferral = "the new rows are missing until it is redone too"

func (t *Try) defers() bool { return strings.Contains(t.run.printed, deferral) }

// undoesReplacement reports whether an output has lost only batches that no command has reported, among them one that
// had taken the place of others, and has got back the rows from before them.
func (m *Model) undoesReplacement(name string, rows []Stored) bool {
	lost := without(m.batchesIn(name), m.batchesOf(rows))
	isGone := func(r Row) bool { return !slices.ContainsFunc(rows, func(s Stored) bool { return s.Row == r }) }
	isLoss := func(b *Batch) bool { return b.reported[name] || slices.ContainsFunc(b.found[name], isGone) }
	return slices.ContainsFunc(lost, func(b *Batch) bool { return b.repair != "" || b.isUnfinishedReplacer() }) &&
		!slices.ContainsFunc(lost, isLoss)
}

func (b *Batch) isUnfinishedReplacer() bool { return b.try.Replaces && !b.try.run.succeeded }

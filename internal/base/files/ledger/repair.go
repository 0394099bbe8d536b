package ledger

import (
	"cmp"
	"context"
	"path"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Removal returns what a repair removes.
func (h *History) Removal(repair *Entry) *plan.Removal {
	r := &plan.Removal{All: repair.Repair == plan.Rebuild}
	if r.All {
		for _, e := range h.Entries {
			if h.fates[e] == Live {
				r.Files, r.Rows = append(r.Files, e.Files...), r.Rows+e.Rows
			}
		}
		return r
	}
	overtaken := map[string]bool{} // partitions
	isLater := h.laterThan(repair)
	for _, e := range slices.Backward(h.Entries) {
		switch {
		case h.fates[e] == Undone:
		case slices.Contains(repair.Redoes, e.Commit):
			for _, f := range e.Files {
				if !overtaken[f.Replaces] && (f.Rows > 0 || h.fates[e] == Live) {
					r.Files = append(r.Files, f)
				}
			}
			if r.Rows += e.Rows; e.Quarantine.Rows > 0 {
				r.Quarantine = append(r.Quarantine, e.Quarantine)
			}
		case e.Rows > 0 && isLater(e):
			r.Later = append(r.Later, plan.RunTag(e.Job, e.ID()))
			for _, f := range e.Files {
				overtaken[f.Replaces] = overtaken[f.Replaces] || f.Replaces != "" && e.Job == repair.Job
			}
		}
	}
	return r
}

// laterThan returns a function that reports whether an entry is of a later run than a redo. Incremental runs are in the
// order of their commits, because a late retry reads newer input, or of their listings if the output has them only from
// redos. Others are in the order of their first tries.
func (h *History) laterThan(redo *Entry) func(*Entry) bool {
	tag := func(e *Entry) string { return plan.RunTag(e.Job, e.ID()) }
	numbers := map[string]int64{}
	for _, e := range h.Entries {
		if e.Kind == Incremental && e.Repair != plan.Redo && h.fates[e] != Undone {
			numbers[tag(e)] = e.Number
		}
	}
	return func(e *Entry) bool {
		if own, its := numbers[tag(redo)], numbers[tag(e)]; own > 0 && its > 0 {
			return its > own
		}
		return cmp.Or(e.Listed, e.Submitted) > cmp.Or(redo.Listed, redo.Submitted) && tag(e) != tag(redo)
	}
}

// admitRepair sets the removal of a repair, if the output still has the rows that the try has seen. It returns the run's
// earlier entries.
func (c *Commit) admitRepair(ctx context.Context) (earlier []Entry, _ error) {
	l, p := c.ledger, c.proposal
	if p.Repair == "" {
		return nil, nil
	}
	h, err := l.History(ctx)
	if err != nil {
		return nil, err
	}
	found, revived := 0, false
	for _, e := range h.Present() {
		if !slices.Contains(p.Redoes, e.Commit) {
			revived = revived || e.Label() == p.Label() && p.Repair == plan.Redo
		} else if h.fates[e] == Live || e.Rows == 0 {
			found++
		}
	}
	if found < len(p.Redoes) || revived || l.head.Number < p.Seen {
		return nil, fault.Permanentf("%w since this %s began: repeat the command", manifest.ErrConflict, p.Repair)
	}
	c.Run.Removal = h.Removal(&p.Entry)
	c.Run.Removal.ErasesOthers = p.ErasesOthers
	if !p.Replaces {
		p.RemovedRows = c.Run.Removal.Rows
	}
	for _, e := range h.Entries {
		if e.Job == p.Job && e.ID() == p.ID() {
			earlier = append(earlier, *e)
		}
	}
	return earlier, nil
}

// CheckPartitions returns an error if a redo that writes some files would empty a partition in which its run has
// replaced the rows of another one.
func (c *Commit) CheckPartitions(ctx context.Context, files []plan.Written) error {
	emptied := map[string]bool{}
	for _, f := range c.Run.Removal.Files {
		emptied[f.Replaces] = f.Replaces != ""
	}
	for _, f := range files {
		delete(emptied, f.Replaces)
	}
	h, err := c.ledger.History(ctx)
	if err != nil {
		return err
	}
	for _, e := range h.Present() {
		for _, f := range e.Files {
			partition := f.Replaces
			if c.replacesPartitions() && e.Submitted < c.proposal.Submitted { // a directory also shows appended ones
				partition = path.Dir(f.Name)
			}
			if emptied[partition] && !slices.Contains(c.proposal.Redoes, e.Commit) {
				return fault.Permanentf("the run no longer writes the partition %s, in which it has overwritten "+
					"the rows of %v", partition, e.Run)
			}
		}
	}
	return nil
}

// CheckCompatible refuses parts that could not be read together with those of a manifest. A rebuild may write any,
// because it keeps no earlier one. The tasks of a redo compare its columns, because the manifest may show those that
// it replaces.
func CheckCompatible(m manifest.Manifest, path string, loc plan.Location, sizes manifest.Sizes) error {
	mismatch := cmp.Or(m.CheckCompatible(path, loc), m.CheckColumns(loc, sizes))
	if mismatch == nil {
		return nil
	}
	switch p, err := proposalIn(loc); {
	case err != nil || p != nil && p.Repair == plan.Rebuild:
		return err
	case p != nil && p.Repair == plan.Redo:
		return m.CheckCompatible(path, loc)
	}
	return mismatch
}

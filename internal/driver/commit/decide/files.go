package decide

import (
	"cmp"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// chooseFiles decides which of the listed files the job reads.
func (d *decider) chooseFiles() (err error) {
	l := d.facts.Listing
	if l == nil {
		return nil
	}
	if err := d.compareWithFirstTry(l); err != nil {
		return err
	}
	if len(l.Tracked.Outputs) == 0 {
		return nil
	}
	request := newfiles.RequestOf(d.graph)
	request.Pinned, request.Partial = d.Pinned != nil, d.Partial
	if d.Files, err = newfiles.Choose(l.Tracked, request); err != nil {
		return err
	}
	d.Accepted = append(d.Accepted, d.Files.Accepted...)
	d.Warnings = append(d.Warnings, d.Files.Warnings...)
	d.Notes = append(d.Notes, d.Files.Notes...)
	if d.Pinned != nil && len(d.Files.Waiting) > 0 && d.graph.OnlyNew() {
		d.note("%v leaves the files that its first try did not read to the next run", d.Run)
	}
	return nil
}

// compareWithFirstTry lets a retry read what is there now if its input has changed. After half a commit, that is a stop.
func (d *decider) compareWithFirstTry(l *Listing) error {
	pinned := d.Pinned
	if pinned == nil {
		return nil
	}
	var changed *plan.Node
	for i := range d.graph.Nodes {
		if n := &d.graph.Nodes[i]; n.Source != nil && n.Source.Found != nil && d.hasChanged(n, l.Originals) {
			changed = n
		}
	}
	switch {
	case d.Partial && changed != nil:
		return fault.Stopf("%v: %s changed or vanished since %v published some of its outputs, so %s would get "+
			"other rows: restore the input; or redo the run (--id %s --redo)",
			changed, d.changedFiles(l), d.Run, Paths(d.having(Compute)), d.Run.ID())
	case d.Partial:
	case changed != nil, len(l.Late) > 0:
		d.warn("%v reads all that is there now, because its input or its outputs have changed since its first try", d.Run)
		d.Pinned = nil
	}
	return nil
}

// hasChanged reports whether a source can't give a retry the input of the first try.
func (d *decider) hasChanged(n *plan.Node, originals runs.Files) bool {
	pinned := d.Pinned
	if d.Partial {
		isLookup := n.Source.Rereads || d.graph.OnlyNew() && !n.Source.OnlyNew
		return !isLookup && pinned.Changed(n, originals)
	}
	// What has arrived since a later run consumed them all is not this run's.
	allConsumed := originals.Count(n) == 0 && pinned.Count(n) > 0 && n.Source.Found.Consumed >= pinned.Count(n)
	readsFiles := !n.ReadsTable() && n.Connector == nil
	if !readsFiles || allConsumed && d.followsLaterRun() {
		return false
	}
	return pinned.Changed(n, originals) || pinned.Rebased(n, originals)
}

func (d *decider) followsLaterRun() bool {
	return !slices.ContainsFunc(d.having(Compute), func(n *plan.Node) bool {
		return d.ledgerOf(n).Submitted <= d.Run.Submitted
	})
}

// changedFiles names the inputs of the decided try that are not listed as they were.
func (d *decider) changedFiles(l *Listing) string {
	listed := map[consumed.Entry]bool{}
	for _, in := range l.Loaded {
		listed[in.Entry()] = true
	}
	for _, f := range l.Tracked.Files {
		listed[f.Entry()] = true
	}
	var names []string
	originals, _ := ledger.DecodeInputs(d.own.Inputs) //nolint:errcheck // the message then names only the source
	for _, was := range originals {
		if !listed[was.Entry()] {
			names = append(names, was.Name)
		}
	}
	return cmp.Or(newfiles.Names(names), "files")
}

package decide

import (
	"cmp"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
)

// chooseFiles decides which of the listed files the job reads, and names those that a retry leaves out.
func (d *decider) chooseFiles() (err error) {
	l := d.facts.Listing
	if l == nil {
		return nil
	}
	if d.computes() {
		if err := d.compareWithFirstTry(l); err != nil {
			return err
		}
		d.warnOfUnrecordedRefresh(l)
		request := newfiles.RequestOf(d.graph)
		if request.Pinned = d.Pinned != nil; d.graph.OnlyNew() {
			d.Files, err = newfiles.Choose(l.New, request)
			d.warnOfSharedPosition(l.New)
		} else if !d.spec.Reread {
			err = cmp.Or(newfiles.CheckLoad(l.New), d.checkLoadedSources(l.Loaded), d.checkMovedLoad(l.Loaded))
		}
		d.Warnings, d.Notes = append(d.Warnings, d.Files.Warnings...), append(d.Notes, d.Files.Notes...)
	}
	if late := d.leftOut(l); d.Pinned != nil && len(late) > 0 {
		d.warn("%v leaves out files that its first try did not read: %s", d.Run, newfiles.Names(late))
	}
	if changed, _ := d.changedFiles(l); !d.computes() && len(changed) > 0 {
		d.warn("%v leaves out what has changed since it staged its rows: %s", d.Run, newfiles.Names(changed))
	}
	return err
}

// warnOfSharedPosition warns if the job finds nothing new after a run with other arguments, which may have been a filter.
func (d *decider) warnOfSharedPosition(found newfiles.Facts) {
	if len(found.Files) > 0 || len(d.facts.Sources) > 0 || d.Retries {
		return
	}
	for _, o := range found.Outputs {
		known := o.FileRoots(d.graph.Job)
		isNew := func(root string) bool { return !slices.Contains(known, root) }
		if o.Args != "" && o.Args != d.graph.Args && !slices.ContainsFunc(found.Roots, isNew) {
			d.warn("no file is new for %s since a run with other arguments: if these select other rows, give each "+
				"selection its own name in engine.NewJob", o.Name)
			return
		}
	}
}

func (d *decider) leftOut(l *Listing) (names []string) {
	for _, in := range l.Late {
		names = append(names, in.Name)
	}
	for i, f := range l.New.Files {
		if _, recorded := d.Files.Recorded[i]; d.graph.OnlyNew() && !recorded && !f.Original {
			names = append(names, f.Name)
		}
	}
	return names
}

// compareWithFirstTry lets a retry whose files have changed read what is there now, unless it has committed some
// outputs.
func (d *decider) compareWithFirstTry(l *Listing) error {
	pinned := d.Pinned
	for i := 0; pinned != nil && i < len(d.graph.Nodes); i++ {
		n := &d.graph.Nodes[i]
		if n.Source == nil || n.Source.Found == nil {
			continue
		}
		changed, files := pinned.Changed(n, l.Originals), !n.ReadsTable() && n.Connector == nil
		// A later run has consumed them all, and what has arrived since is not this run's.
		overtaken := l.Originals.Count(n) == 0 && pinned.Count(n) > 0 && d.followsLaterRun()
		switch {
		case d.Partial && changed:
			return d.recomputeChanged(n, l)
		case d.Partial, !files, overtaken && n.Source.Found.Consumed >= pinned.Count(n):
		case changed || pinned.Rebased(n, l.Originals):
			d.warn("%v reads all that is there now, because its input or its outputs have changed since "+
				"the run's first try", n)
			d.Pinned = nil
		}
	}
	return nil
}

func (d *decider) followsLaterRun() bool {
	return !slices.ContainsFunc(d.having(Compute), func(n *plan.Node) bool {
		return d.ledgerOf(n).Submitted <= d.Run.Submitted
	})
}

func (d *decider) recomputeChanged(source *plan.Node, l *Listing) error {
	files, computed := "files", Paths(d.having(Compute))
	if names := slices.Concat(d.changedFiles(l)); len(names) > 0 {
		files = newfiles.Names(names) + ": these files"
	}
	if !d.spec.Recompute {
		return fault.Permanentf("%v: %s have changed or are gone since %v published some of its outputs: restore them; or run "+
			"the job once with --recompute, which computes %s from the files that are there, so that the outputs disagree",
			source, files, d.Run, computed)
	}
	if !d.graph.OnlyNew() { // other files may have the rows of the changed ones
		if late := d.leftOut(l); len(late) > 0 {
			files = newfiles.Names(late) + " are new, and " + files
		}
		d.Pinned = nil
	}
	d.warn("%v: %s have changed or are gone, so the outputs that %v has already published keep other records than %s",
		source, files, d.Run, computed)
	for _, u := range d.Updates {
		u.Repairs = true
	}
	return nil
}

// changedFiles returns the inputs of the decided try that have another version now, and those that are not listed.
// Both are empty if the record lacks the inputs.
func (d *decider) changedFiles(l *Listing) (changed, gone []string) {
	if !d.Partial {
		return nil, nil
	}
	originals, _ := ledger.DecodeInputs(d.own.Inputs) //nolint:errcheck // a message then names only the source
	listed := map[string]ledger.Input{}
	for _, in := range l.Loaded {
		listed[in.Name] = in
	}
	for _, f := range l.New.Files {
		listed[f.Name] = f.Input
	}
	for _, was := range originals {
		if is, ok := listed[was.Name]; !ok {
			gone = append(gone, was.Name)
		} else if is.Entry() != was.Entry() {
			changed = append(changed, was.Name)
		}
	}
	return changed, gone
}

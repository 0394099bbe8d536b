package decide

import (
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Refreshes reports whether a job without a position replaces a table, or its partitions. Unlike a directory, the table
// keeps the positions of other runs, which may then disagree with its rows.
func Refreshes(g *plan.Graph, sink *plan.Node) bool {
	overwrites := sink.Replaces() || sink.WritesTable() && !sink.Appends()
	return overwrites && sink.Connector != nil && sink.StoresState() && !g.OnlyNew()
}

// unpinRefresh lets the retry of a refresh read the present input. Otherwise it would erase the rows that were consumed
// since its first try, and no run would read them again.
func (d *decider) unpinRefresh() error {
	for _, n := range d.having(Compute) {
		kept := d.facts.Positions[n.ID]
		if len(kept) == 0 || d.Pinned == nil {
			continue
		}
		if d.Partial && !d.spec.Recompute {
			return fault.Permanentf("%v would erase any rows that job %s has added to %s since its first try: run the job once with "+
				"--recompute, which reads the present input, so that the outputs may disagree",
				d.Run, kept[0].Job, n.Sink.Path)
		}
		d.warn("%v reads all that is there now, because %s keeps the position of job %s", d.Run, n.Sink.Path, kept[0].Job)
		d.Pinned = nil
	}
	return nil
}

// warnOfUnrecordedRefresh warns the refresh itself if it has no name, because later runs won't know of it.
func (d *decider) warnOfUnrecordedRefresh(l *Listing) {
	for _, n := range d.having(Compute) {
		if job, found := followerOf(l.Loaded, d.facts.Positions[n.ID]); found && d.label == "" {
			d.warn("%s keeps the position of job %s, whose next run may append some of these rows a second time: "+
				"give such runs a name (--id), which records their input, and repeat this one for that output alone",
				n.Sink.Path, job)
		}
	}
}

// warnOfEarlierRefreshes warns an incremental run of those whose inputs don't show which of its rows a table has.
func (d *decider) warnOfEarlierRefreshes(n *plan.Node) {
	v := d.ledgerOf(n)
	for _, e := range v.Loads {
		if v.Advanced == 0 || e.Number < v.Advanced || e.Rewrites {
			continue
		}
		if _, followed := followerOf(e.Inputs, v.Roots); e.Replaces && !followed {
			d.warn("%v has replaced %s from other input, and the job keeps its position: if that input was older "+
				"or newer, rows stay missing or are appended a second time", e.Run, n.Sink.Path)
		}
		for _, s := range d.facts.Sources {
			at := v.Positions[d.Ranges[s.ID].Keys[n.ID]]
			isAhead := func(in ledger.Input) bool { return in.Name == s.Name && in.Version != at }
			if e.ReplacesPartitions() && slices.ContainsFunc(e.Inputs, isAhead) {
				d.warn("%v has replaced partitions of %s from %s beyond the job's position: if the new rows belong "+
					"to these, they are now there twice, so replace them again", e.Run, n.Sink.Path, s.Name)
			}
		}
	}
}

// followerOf returns a job with a position in the source of one of some inputs.
func followerOf(inputs []ledger.Input, roots []plan.Root) (job string, found bool) {
	for _, root := range roots {
		isWithin := func(in ledger.Input) bool {
			return strings.HasPrefix(in.Name, root.Path) || plan.ConnectorRoot+in.Name == root.Path
		}
		if slices.ContainsFunc(inputs, isWithin) {
			return root.Job, true
		}
	}
	return "", false
}

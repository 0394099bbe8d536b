package decide

import (
	"slices"
	"strings"

	"fletch/internal/commit/ledger"
	"fletch/internal/commit/newfiles"
	"fletch/internal/plan"
)

// Refreshes reports whether a job without a position replaces a table, or its partitions. Unlike a directory, the table
// keeps the positions of other runs, which may then disagree with its rows.
func Refreshes(g *plan.Graph, sink *plan.Node) bool {
	overwrites := sink.Replaces() || sink.WritesTable() && !sink.Appends()
	return overwrites && sink.Connector != nil && sink.StoresState() && !g.OnlyNew()
}

func (d *decider) checkRefreshes(l *Listing) error {
	for _, n := range d.having(Compute) {
		kept := d.facts.Positions[n.ID]
		if job, ok := followerOf(l.Loaded, kept); ok && d.label == "" {
			d.warn("%s keeps the position of job %s, whose next run may append some of these rows a second time: "+
				"give such runs a name (--id), which records their input, and repeat this one for that output alone",
				n.Sink.Path, job)
		}
		job, ok := followerOf(l.Late, kept)
		if !ok || d.Pinned == nil {
			continue
		}
		late := newfiles.Names(d.leftOut(l))
		if d.Partial && !d.spec.Recompute {
			return stop("%v would erase the rows that job %s may have added to %s from %s: run the job once with "+
				"--recompute, which reads these files too, so that the outputs disagree", d.Run, job, n.Sink.Path, late)
		}
		d.warn("%v reads all that is there now, because job %s may have consumed %s", d.Run, job, late)
		d.Pinned = nil
	}
	return nil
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

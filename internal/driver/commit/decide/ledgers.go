package decide

import (
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/commit/runs"
)

// checkLedgers stops the job if an output disagrees with its ledger or with another output.
func (d *decider) checkLedgers() error {
	for _, n := range slices.Concat(d.having(Skip), d.having(Complete)) {
		lacks := d.lacked(d.ledgerOf(n))
		d.Lags = d.Lags || len(lacks) > 0
		if err := d.checkKept(n, lacks); err != nil {
			return err
		}
	}
	for _, n := range d.having(Compute) {
		v := d.facts.Ledgers[n.ID]
		if v == nil || n.Replaces() {
			continue
		}
		if err := d.checkOrder(n, v); err != nil {
			return err
		}
		if err := d.checkReloaded(n, v); err != nil {
			d.Stops = append(d.Stops, err)
		}
		d.checkRuns(n, v)
		if Tracks(d.graph, n) {
			d.checkPosition(n, v)
		}
		d.describeLedger(n, v)
	}
	return nil
}

// checkKept stops the job if an output that it does not compute lacks rows, unless an unfinished commit may explain that.
// The stop can't offer --adopt, because only a commit records that.
func (d *decider) checkKept(n *plan.Node, lacks []*ledger.Entry) error {
	if slices.ContainsFunc(d.facts.Runs, (*runs.Run).IsPending) {
		lacks = slices.DeleteFunc(lacks, func(e *ledger.Entry) bool { return e.ID() != d.spec.ID })
	}
	if len(lacks) == 0 || d.spec.Finishes {
		return nil
	}
	return fault.Stopf("%s: %s; or remove that output from the job", describeLack(n, lacks), d.catchUp(lacks))
}

func describeLack(n *plan.Node, lacks []*ledger.Entry) string {
	return fmt.Sprintf("%s lacks the rows of %s, which another output has", n.Sink.Path, describeRuns(lacks))
}

// disagree stops the job because an output may lack rows that count as written, unless the user has accepted that.
func (d *decider) disagree(cause, advice string) {
	if d.graph.Adopt {
		d.warn("%s: --adopt accepts that", cause)
	} else {
		d.Stops = append(d.Stops, fmt.Errorf("%s: %s", cause, advice))
	}
}

const adoptAdvice = "; or run the job once with --adopt, after which any missing rows stay missing"

// checkRuns looks for runs that an output lacks.
func (d *decider) checkRuns(n *plan.Node, v *ledger.View) {
	lacks := d.lacked(v)
	if len(lacks) == 0 && Tracks(d.graph, n) && d.hasSucceededElsewhere() {
		lacks = []*ledger.Entry{{Run: d.facts.Command}}
	}
	if len(lacks) > 0 {
		d.disagree(describeLack(n, lacks), d.catchUp(lacks)+"; "+newfiles.AdoptLagAdvice)
	} else if undone := d.undoneLoads(v); len(undone) > 0 {
		d.disagree(fmt.Sprintf("a restore of %s has undone %s", n.Sink.Path, describeRuns(undone)),
			d.catchUp(undone)+adoptAdvice)
	} else if len(v.Skips) > 0 && d.graph.OnlyNew() {
		cause := fmt.Sprintf("%s lacks the rows of runs that were abandoned (%s)", n.Sink.Path, units.List(v.Skips, 3))
		d.disagree(cause, newfiles.RebuildAdvice+adoptAdvice)
	}
}

// hasSucceededElsewhere reports whether an output has the run, and no record says what that has read. One that each run
// replaces also has the names of failed runs.
func (d *decider) hasSucceededElsewhere() bool {
	has := func(n *plan.Node) bool { return !n.Replaces() && d.hasRun(n, runs.Output{State: runs.Begun}) }
	return !d.Partial && slices.ContainsFunc(d.having(Skip), has)
}

// checkPosition looks for changes that may have left an output's rows older than its position.
func (d *decider) checkPosition(n *plan.Node, v *ledger.View) {
	path := n.Sink.Path
	if v.Ahead {
		d.disagree(fmt.Sprintf("a restore of %s has removed rows whose inputs it has not recorded", path),
			"undo the restore; or "+d.startOver()+adoptAdvice)
	}
	if v.Recreated {
		d.disagree(fmt.Sprintf("%s was recreated since the last run, so its rows may be older than its position", path),
			"restore its state from the same backup; or "+d.startOver()+adoptAdvice)
	}
	overwrites := func(e *ledger.Entry) bool { return e.Number > v.Since && e.Overwrites() && !e.Rewrites }
	hasPosition := v.Since > 0 && d.graph.OnlyNew()
	if i := slices.IndexFunc(v.Loads, overwrites); i >= 0 && hasPosition {
		d.disagree(fmt.Sprintf("%v has overwritten rows of %s, which keeps the job's position", v.Loads[i].Run, path),
			newfiles.RebuildAdvice+"; or, if it has the rows of all input that the two have read, run the job once "+
				"with --adopt")
	}
}

// lacked returns what an output lacks, apart from the run whose commit the job completes.
func (d *decider) lacked(v *ledger.View) []*ledger.Entry {
	return slices.DeleteFunc(slices.Clone(v.Lacks), func(e *ledger.Entry) bool {
		return d.Partial && e.ID() == d.Run.ID() && e.Submitted == d.Run.Submitted
	})
}

// undoneLoads returns the named loads that a restore has undone, apart from the job's own run. No later run would read
// their input.
func (d *decider) undoneLoads(v *ledger.View) []*ledger.Entry {
	if d.graph.OnlyNew() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.Restored), func(e *ledger.Entry) bool {
		isOtherRun := e.Name != "" && e.Name != d.Run.Name
		hasAddedRows := e.Rows > 0 && len(e.Redoes) == 0
		return !isOtherRun || !hasAddedRows
	})
}

func describeRuns(entries []*ledger.Entry) string {
	var ids []string
	for _, e := range slices.Backward(entries) {
		id := "run " + e.ID()
		if e.Repair != "" {
			id = fmt.Sprintf("the %s of %s", e.Repair, id)
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return units.List(ids, 3)
}

// catchUp says how an output gets the rows of some entries.
func (d *decider) catchUp(entries []*ledger.Entry) string {
	var lacked []ledger.Run
	for _, e := range entries {
		if e.Repair == plan.Rebuild || e.Job != d.graph.Job {
			return d.startOver()
		}
		lacked = append(lacked, e.Run)
	}
	return newfiles.RedoAdvice(lacked) + "; or " + d.startOver()
}

// checkOrder stops a late retry before it upserts. A table spares the partitions of later runs instead.
func (d *decider) checkOrder(n *plan.Node, v *ledger.View) error {
	if d.Retries && Upserts(d.graph, n) && v.Submitted > d.Run.Submitted {
		return fault.Stopf("a later run has written %s since %v began, and this one would overwrite its values: to do "+
			"that, give this run a new name (--id); otherwise %s", n.Sink.Path, d.Run, abandonAdvice(d.own))
	}
	return nil
}

// Upserts reports whether a load overwrites the rows of a database by their keys.
func Upserts(g *plan.Graph, sink *plan.Node) bool {
	isDatabase := sink.Connector != nil && !sink.WritesTable()
	return !g.OnlyNew() && isDatabase && sink.Connector.Effect == plan.Upserts
}

// checkReloaded stops a named load that would append rows of a table or a connector which the job has read before.
func (d *decider) checkReloaded(n *plan.Node, v *ledger.View) error {
	isAnswered := d.spec.Reread || d.Partial // the try that decided has passed this check
	if !Tracks(d.graph, n) || isAnswered || len(d.facts.Reloaded) == 0 {
		return nil
	}
	if v.Lost {
		return fault.Stopf("%s has lost the names of its runs: if it does not have the rows of %v yet, run the job once "+
			"with --reread", n.Sink.Path, d.Run)
	}
	for _, name := range d.facts.Reloaded {
		hasLoaded := func(e *ledger.Entry) bool {
			_, read := e.Range(name)
			return read && e.Job == d.graph.Job
		}
		if d.hasPosition(v, name) || slices.ContainsFunc(v.Loads, hasLoaded) {
			return fault.Stopf("an earlier run has read %s, so %s may have its rows: %s; or read only its new rows; or run "+
				"the job once with --reread, which appends any such rows a second time",
				name, n.Sink.Path, newfiles.RereadingAdvice)
		}
	}
	return nil
}

func (d *decider) hasPosition(v *ledger.View, source string) bool {
	return ownerOf(v, source) == d.graph.Job || v.Positions[d.ownKey(source)] != ""
}

// describeLedger tells the user what other programs have done to an output.
func (d *decider) describeLedger(n *plan.Node, v *ledger.View) {
	switch {
	case v.Ahead || len(v.Lacks) > 0: // the stop has said it
	case len(v.Restored) > 0 && d.graph.OnlyNew():
		d.warn("a restore of %s has undone %s: the job reads the input again whose rows are missing",
			n.Sink.Path, describeRuns(v.Restored))
	case v.Truncated:
		d.warn("%s is empty, although earlier runs have written rows there: they are not written again", n.Sink.Path)
	}
}

package decide

import (
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// chooseActions asks each output whether it has the run, and the record what is staged for it.
func (d *decider) chooseActions() error {
	recomputes := false // the outputs after one that is computed again are computed too, so that they agree with it
	for _, n := range d.graph.CommitOrder() {
		o := d.own.Output(runs.Key(d.graph, n))
		switch has := d.hasRun(n, o); {
		case has || d.isOvertaken(n):
			d.skip(n, o, has)
		case !o.Pending() && d.spec.Finishes: // only the run's own command writes it
			d.Actions[n.ID] = Skip
		case o.State == runs.Published:
			d.Gone = append(d.Gone, o.ID)
		case o.State == runs.Begun:
		case d.mustGiveUp(n, o) || recomputes && o.State != runs.Committing:
			d.giveUp(n, o)
			recomputes = true
		case o.State == runs.Refused && o.Code != d.spec.Code && d.spec.ID != "" && !d.spec.Finishes:
			// If the sink refuses again, that job fails, and the command's own one computes the output with the new
			// code.
			return errUnfinished
		default:
			d.Actions[n.ID], d.Staged, d.Partial = Complete, append(d.Staged, o.Totals(n.ID)), true
			if recomputes = false; o.State == runs.Committing {
				d.InDoubt = append(d.InDoubt, o.ID)
			}
		}
	}
	return nil
}

// hasRun reports whether an output has the rows of the run. The record counts only for an output that can't be asked.
func (d *decider) hasRun(n *plan.Node, o runs.Output) bool {
	v := d.ledgerOf(n)
	switch {
	case d.label != "" && slices.Contains(v.Runs, d.label):
		return true
	case o.State == runs.Begun:
		return d.own != nil && d.own.IsDecided() && d.isRepeatedIn(n)
	case o.State == runs.Committing && !d.spec.Recompute && !d.isRepeatedIn(n): // repeating the commit also tidies up
		return false
	case d.hasCommit(n, o) || d.isRepeatedIn(n):
		return true
	}
	canBeAsked := n.WritesFiles() || (d.label != "" || d.graph.OnlyNew()) && !v.Lost
	return o.State == runs.Published && (!canBeAsked || d.label == "" && v.ForgetsCommits())
}

func (d *decider) hasCommit(n *plan.Node, o runs.Output) bool {
	return d.facts.Committed[o.ID] || slices.Contains(d.ledgerOf(n).Commits, o.ID)
}

// isOvertaken reports whether a later run of the job has replaced an output. Clocks are compared only if the record
// does not order the two.
func (d *decider) isOvertaken(n *plan.Node) bool {
	v := d.ledgerOf(n)
	if d.own == nil || d.label == "" || !n.Replaces() || !d.facts.Command.OwnsLabel(v.Replacer) {
		return false
	}
	follows := d.own.Follows[runs.Key(d.graph, n)]
	switch {
	case slices.Contains(follows, v.Replacer):
		return false
	case v.ReplacerSubmitted == 0: // it has no entry, and so no time
		return follows != nil
	}
	return v.ReplacerSubmitted > d.own.Submitted
}

func (d *decider) skip(n *plan.Node, o runs.Output, hasRun bool) {
	d.Actions[n.ID], d.Partial = Skip, d.Partial || o.State != runs.Begun
	if o.Pending() {
		d.Found = append(d.Found, o.ID)
	}
	if !hasRun {
		d.Overtaken = append(d.Overtaken, n.ID)
		d.warn("%s stays as it is, because another run has replaced it since %v began", n.Sink.Path, d.Run)
	}
}

// mustGiveUp reports whether what is staged for an output can't be committed, or the user wants it computed again.
func (d *decider) mustGiveUp(n *plan.Node, o runs.Output) bool {
	v := d.facts.Ledgers[n.ID]
	switch {
	case d.hasCommit(n, o):
		return false
	case o.State == runs.Lost, v != nil && v.Undone[o.ID]:
		return true
	case v == nil:
	case o.State == runs.Committing && (v.Lost || d.label == "" && v.ForgetsCommits()): // it may have moved the position
	case d.graph.OnlyNew() && v.Outdates(o.Consumes, o.Update):
		return true
	}
	// A connector without state can't settle a doubt if it refuses, and a cluster can't tell lost files from a missing
	// mount.
	unsettled := o.State == runs.Committing && (v == nil || n.WritesFiles())
	return d.spec.Recompute && d.own.Args == d.graph.Args && (o.State == runs.Refused || unsettled)
}

func (d *decider) giveUp(n *plan.Node, o runs.Output) {
	d.GivesUp = append(d.GivesUp, o.ID)
	d.fence(n, o)
}

// fence makes the job decide again if a commit in doubt turns out to be published when its staged files are removed.
func (d *decider) fence(n *plan.Node, o runs.Output) {
	if n != nil && n.WritesFiles() && o.State == runs.Committing && !d.hasCommit(n, o) {
		if d.Fences == nil {
			d.Fences = map[string]int{}
		}
		d.Fences[o.ID] = n.ID
	}
}

func (d *decider) replacesAll() bool {
	return !slices.ContainsFunc(d.graph.Sinks(), func(n *plan.Node) bool { return !n.Replaces() })
}

// prepareUpdates begins what each commit stores, and places the run after those that it may replace.
func (d *decider) prepareUpdates() {
	d.Follows = runs.Predecessors{}
	for key, n := range d.sinks {
		u := &plan.Update{Run: d.label, Repeats: d.graph.Repair() != "", Replaces: d.graph.Repair() == plan.Rebuild}
		if d.Run.Args != d.graph.Args { // the run's own command may still have rows to add
			u.Run = ""
		}
		if n.Replaces() && d.label != "" {
			u.Replaces, u.Supersedes = n.Sink.CopyOf == "", d.failedBefore(key)
			d.Follows[key] = append([]string{d.ledgerOf(n).Replacer}, u.Supersedes...)
		}
		if u.Repeats { // the record does not show the place of an old run, and its first command must stay done
			u.Supersedes = d.Target.FormerLabels(d.label)
		}
		// A directory always stores the ID of a recorded commit, so that it can be asked.
		stores := d.facts.Ledgers[n.ID] != nil || n.Sink.CopyOf != "" || n.WritesFiles() && d.facts.Record != ""
		if stores && d.Actions[n.ID] == Compute {
			d.Updates[n.ID] = u
		}
	}
	if sinks := d.graph.Sinks(); d.label != "" && d.replacesAll() && len(d.Updates) == len(sinks) {
		d.Supersedes = d.Updates[sinks[0].ID].Supersedes
	}
}

// checkLedgers deals with what other programs have done to the outputs that the job writes.
func (d *decider) checkLedgers() error {
	incremental := d.graph.OnlyNew()
	for _, n := range d.graph.Sinks() {
		v, path := d.ledgerOf(n), n.Sink.Path
		if d.Actions[n.ID] == Skip || n.Replaces() {
			continue
		}
		switch computed := d.Actions[n.ID] == Compute; {
		case v.Ahead && incremental && computed && !d.graph.Adopt:
			return fault.Permanentf("a restore of %s has removed rows whose inputs it has not recorded: undo the restore; or "+
				"%s; or run the job once with --adopt, after which these rows stay missing",
				path, newfiles.RebuildAdvice)
		case v.Lost && v.Number == 0 && !incremental && n.Appends() && computed && !d.spec.Reread:
			return fault.Permanentf("%s has lost the names of its runs: if it does not have the rows of %v yet, run the job once "+
				"with --reread", path, d.Run)
		case v.Ahead && incremental:
			d.warn("--adopt skips the rows that a restore of %s has removed", path)
		case len(v.Restored) > 0:
			d.warnOfRestore(n)
		case v.Truncated:
			d.warn("%s is empty, although earlier runs have written rows there: they are not written again", path)
		case v.Replaced && incremental:
			d.warn("%s was replaced since the last run, and keeps its position: if it is from an older backup, "+
				"restore the state from that too, or the rows since then stay missing", path)
		case v.Foreign && incremental && n.Appends() && !d.graph.Adopt:
			d.warn("%s has rows of unknown origin, and no position: if they are from the job's input, it now gets "+
				"them a second time", path)
		}
		if d.Retries && !incremental && n.Connector != nil && !n.Appends() && v.Submitted > d.Run.Submitted {
			d.warnOfLateUpsert(n)
		}
	}
	return nil
}

func (d *decider) warnOfRestore(n *plan.Node) {
	var names []string
	for _, e := range slices.Backward(d.ledgerOf(n).Restored) {
		reopensGap := e.Repair == plan.Redo && d.ledgerOf(n).Skips.Has(e.ID())
		if len(e.Redoes) > 0 || e.Repair == plan.Rebuild || reopensGap {
			d.warn("a restore of %s has undone the %s of %v: repeat that, unless the earlier rows are wanted",
				n.Sink.Path, e.Repair, e.Run)
		} else {
			names = append(names, e.String())
		}
	}
	if len(names) == 0 {
		return
	}
	effect := "repeat their commands to write the rows again"
	if d.graph.OnlyNew() {
		effect = "their inputs count as new"
	}
	d.warn("a restore of %s has undone %s: %s", n.Sink.Path, newfiles.Names(slices.Compact(names)), effect)
}

func (d *decider) warnOfLateUpsert(n *plan.Node) {
	effect := "this one may overwrite its values"
	if n.WritesTable() {
		effect = "the partitions that it has replaced stay as they are"
	}
	d.warn("a later run has written %s since %v began: %s", n.Sink.Path, d.Run, effect)
}

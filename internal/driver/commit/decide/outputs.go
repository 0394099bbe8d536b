package decide

import (
	"slices"

	"fletch/internal/base/files/ledger"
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
		case !o.Pending():
			if o.State == runs.Published {
				d.Gone = append(d.Gone, o.ID)
			}
			if d.spec.Finishes { // only the run's own command writes it
				d.Actions[n.ID] = Skip
			}
		case d.mustGiveUp(n, o), recomputes && o.State != runs.Committing:
			d.giveUp(n, o)
			recomputes = true
		case d.triesRefusedFirst(o):
			return errUnfinished
		default:
			d.complete(n, o)
			recomputes = false
		}
	}
	return nil
}

// triesRefusedFirst reports whether another job first offers a sink the rows of earlier code again. If the sink refuses
// again, that job fails, and the command's own one computes the output with the new code.
func (d *decider) triesRefusedFirst(o runs.Output) bool {
	isNamedCommand := d.spec.ID != "" && !d.spec.Finishes
	return o.State == runs.Refused && o.Code != d.spec.Code && isNamedCommand
}

// complete makes the job commit what an earlier try has staged.
func (d *decider) complete(n *plan.Node, o runs.Output) {
	d.Actions[n.ID] = Complete
	d.Staged = append(d.Staged, o.Totals(n.ID))
	d.Partial = true
	if o.State == runs.Committing {
		d.InDoubt = append(d.InDoubt, o.ID)
	}
}

// hasRun reports whether an output has the rows of the run. The record counts only for an output that can't be asked.
func (d *decider) hasRun(n *plan.Node, o runs.Output) bool {
	v := d.ledgerOf(n)
	switch {
	case v.HasLabel(d.label), slices.ContainsFunc(v.SameName, d.isOwnRun):
		return true
	case o.State == runs.Begun:
		isOfJob := func(o runs.Output) bool { return d.sinks[o.Key] != nil }
		return d.own != nil && slices.ContainsFunc(d.own.Decided(), isOfJob) && d.isRepeatedIn(n)
	case o.State == runs.Committing && !d.spec.Recompute && !d.isRepeatedIn(n): // repeating the commit also tidies up
		return false
	case d.hasCommit(n, o) || d.isRepeatedIn(n):
		return true
	}
	storesRun := d.label != "" || d.graph.OnlyNew()
	canBeAsked := n.WritesFiles() || d.facts.Erased[o.ID] || storesRun && !v.Lost
	return o.State == runs.Published && (!canBeAsked || d.mayHaveForgotten(v))
}

// isOwnRun reports whether an entry of the run's name is of the same command, apart from spellings and ignored flags.
func (d *decider) isOwnRun(e ledger.Entry) bool {
	c := d.facts.Command
	return c.HasInputOf(e.Run) && ledger.Nested(c.Outputs, e.Outputs) && !d.spec.Finishes
}

// mayHaveForgotten reports whether an output may no longer know the run's commit. Only names are kept for good.
func (d *decider) mayHaveForgotten(v *ledger.View) bool { return d.label == "" && v.ForgetsCommits() }

func (d *decider) hasCommit(n *plan.Node, o runs.Output) bool {
	return d.facts.Committed[o.ID] || slices.Contains(d.ledgerOf(n).Commits, o.ID)
}

// isOvertaken reports whether a later run has replaced an output. Clocks are compared only if the record
// does not order the two.
func (d *decider) isOvertaken(n *plan.Node) bool {
	v := d.ledgerOf(n)
	isNamedRetry := d.own != nil && d.label != ""
	if !isNamedRetry || !n.Replaces() {
		return false
	}
	follows := d.own.Follows[runs.Key(d.graph, n)]
	if e := v.UnnamedReplacer; e != nil && !slices.Contains(follows, e.Commit) && e.Submitted > d.own.Submitted {
		return true
	}
	switch {
	case slices.Contains(follows, v.Replacer):
		return false
	case v.ReplacerSubmitted == 0: // it has no entry, and so no time
		return follows != nil && d.facts.Command.OwnsLabel(v.Replacer)
	}
	return v.ReplacerSubmitted > d.own.Submitted
}

func (d *decider) skip(n *plan.Node, o runs.Output, hasRun bool) {
	d.Actions[n.ID] = Skip
	d.Partial = d.Partial || o.State != runs.Begun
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
	case o.State == runs.Lost, d.facts.Erased[o.ID], v != nil && v.Undone[o.ID]:
		return true
	case v == nil:
	case o.State == runs.Committing && (v.Lost || d.mayHaveForgotten(v)): // it may have moved the position
	case Tracks(d.graph, n) && v.Outdates(o.Consumes, o.Update):
		return true
	}
	// A connector without state can't settle a doubt if it refuses, and a cluster can't tell lost files from a missing
	// mount.
	unsettled := o.State == runs.Committing && (v == nil || n.WritesFiles())
	mayRecompute := d.spec.Recompute && d.own != nil && d.own.Args == d.graph.Args
	return mayRecompute && (o.State == runs.Refused || unsettled)
}

func (d *decider) giveUp(n *plan.Node, o runs.Output) {
	d.GivesUp = append(d.GivesUp, o.ID)
	d.fence(n, o)
}

// fence makes the job decide again if a commit in doubt turns out to be published when its staged files are removed.
func (d *decider) fence(n *plan.Node, o runs.Output) {
	if n == nil || !n.WritesFiles() {
		return
	}
	if o.State == runs.Committing && !d.hasCommit(n, o) {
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
		if n.Replaces() && n.Sink.CopyOf == "" {
			u.Replaces = true
		}
		if n.Replaces() && d.label != "" {
			u.Supersedes = d.failedBefore(key)
			d.Follows[key] = append([]string{d.ledgerOf(n).Replacer}, u.Supersedes...)
			if e := d.ledgerOf(n).UnnamedReplacer; e != nil { // it has no label
				d.Follows[key] = append(d.Follows[key], e.Commit)
			}
		}
		if u.Repeats { // the record does not show the place of an old run, and its first command must stay done
			u.Supersedes = d.Target.FormerLabels(d.label)
		}
		if d.facts.KeepsState[n.ID] && d.Actions[n.ID] == Compute {
			d.Updates[n.ID] = u
		}
	}
	if sinks := d.graph.Sinks(); d.label != "" && d.replacesAll() && len(d.Updates) == len(sinks) {
		d.Supersedes = d.Updates[sinks[0].ID].Supersedes
	}
}

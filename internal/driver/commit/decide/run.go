package decide

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// errUnfinished makes the submitter complete an earlier commit first.
var errUnfinished = fault.WithClass(fault.Permanent, &plan.UnfinishedError{})

// chooseRun decides which run the job is a try of, and what is left to do for it.
func (d *decider) chooseRun() error {
	defer d.prepareUpdates()
	if d.facts.Record == "" {
		return nil
	}
	if err := d.identify(); err != nil {
		return err
	}
	if err := d.checkModes(); err != nil {
		return err
	}
	if d.own.IsRepairing() && d.own.PendingIn(d.sinks) {
		return d.finishRepair()
	}
	if err := cmp.Or(d.chooseActions(), d.passOthers(), d.checkName()); err != nil {
		return err
	}
	d.Seen = runs.Decisions(d.graph, d.facts.Runs, d.Try)
	d.Admitted = true
	d.describe()
	return d.continueRun()
}

// identify sets the identity of the run: that of the record's run if the job continues one, and otherwise the command's.
func (d *decider) identify() error {
	g := d.graph
	d.own, d.Dead = d.findOwn(), d.facts.Dead
	if err := cmp.Or(runs.CheckIdle(g, d.facts.Runs, d.Dead, d.own), d.checkDestinations()); err != nil {
		return err
	}
	d.Run = runs.Identity{Name: d.spec.ID, Args: g.Args, Submitted: g.Submitted}
	d.Retries = d.own != nil
	switch {
	case !d.Retries && d.spec.Finishes: // another job has finished the run meanwhile
		d.Run.Name = ""
	case !d.Retries:
	case d.keepsArguments():
		d.Run = d.own.Identity
	case d.own.PendingIn(d.sinks) && d.mayBeSameCommand(): // afterwards, its entries show whether it is
		return errUnfinished
	case d.own.IsDecided():
		return d.otherArguments()
	default: // the user has corrected the arguments of a failed try
		d.Run.Submitted = d.own.Submitted
		d.Corrects = &d.own.Identity
	}
	d.label = d.Run.Label(g.Job)
	return nil
}

// mayBeSameCommand reports whether the arguments of the decided try may differ only in spellings and ignored flags.
func (d *decider) mayBeSameCommand() bool {
	hasOwnEntry := func(o runs.Output) bool {
		var e ledger.Entry
		return o.Update != nil && json.Unmarshal([]byte(o.Update.Entry), &e) == nil && d.isOwnRun(e)
	}
	ignoresFlags := slices.Contains(slices.Collect(maps.Values(d.graph.Flags)), plan.IgnoredFlag)
	return ignoresFlags || slices.ContainsFunc(d.own.Outputs, hasOwnEntry)
}

// keepsArguments reports whether the recorded run keeps its arguments: the command has the same ones, or only completes
// a commit. That of a repair may have had any.
func (d *decider) keepsArguments() bool {
	isDecidedRepair := d.own.Repair != "" && d.own.IsDecided()
	return d.own.Args == d.graph.Args || d.spec.Finishes || isDecidedRepair
}

// findOwn returns the run in the record that the job continues, or nil.
func (d *decider) findOwn() *runs.Run {
	g := d.graph
	switch {
	case d.spec.Finishes: // a job with neither a name nor a position need not wait for a commit that has failed
		waitsForAll := g.OnlyNew() || d.spec.ID != ""
		return d.find(func(r *runs.Run) bool {
			return r.PendingIn(d.sinks) && (waitsForAll || !r.Has(runs.Refused, runs.Lost))
		})
	case d.spec.ID != "":
		exact := d.find(func(r *runs.Run) bool { return r.Name == d.spec.ID && r.Args == g.Args })
		return cmp.Or(exact, d.find(func(r *runs.Run) bool { return r.IsNamedBy(g) }))
	case d.spec.Resume && !g.OnlyNew(): // with a position, the job goes on to what is new
		return d.find(func(r *runs.Run) bool { return r.IsResumedBy(g) })
	}
	return nil
}

func (d *decider) find(matches func(*runs.Run) bool) *runs.Run {
	if i := slices.IndexFunc(d.facts.Runs, matches); i >= 0 {
		return d.facts.Runs[i]
	}
	return nil
}

func (d *decider) otherArguments() error {
	return fault.Stopf("run %s had other arguments: repeat the command as it was; if this one has other rows to write, give "+
		"this run another name (--id)", d.spec.ID)
}

// checkName returns an error if the outputs have the run's name from another command, or have it only in part.
func (d *decider) checkName() error {
	computed, skipped := d.having(Compute), d.having(Skip)
	isUnused := func(n *plan.Node) bool { return len(d.ledgerOf(n).SameName) == 0 }
	lacksRows := func(n *plan.Node) bool { return isUnused(n) || !d.graph.OnlyNew() && !d.isRepeatedIn(n) }
	switch {
	case len(computed) == 0 || d.Partial || d.spec.Finishes:
		return nil
	case d.own != nil && d.own.Repair == plan.Rebuild:
		return fault.Stopf("%v is a rebuild that has failed: add --rebuild to repeat it, or %s", d.own, abandonAdvice(d.own))
	case len(skipped) == 0 && !slices.ContainsFunc(computed, isUnused), slices.ContainsFunc(computed, d.wouldOverwrite):
		return d.otherArguments()
	case len(skipped) > 0 && !slices.ContainsFunc(computed, lacksRows): // other commands have written the rest
		for _, n := range computed {
			d.Actions[n.ID] = Skip
		}
		return nil
	case len(skipped) > 0 && d.graph.OnlyNew():
		return fault.Stopf("%v has published %s but not %s, and has no record %s: if an earlier try had another "+
			"--checkpoints, name that; otherwise add --redo", d.Run, Paths(skipped), Paths(computed), d.facts.Record)
	}
	return d.checkRepeated()
}

// wouldOverwrite reports whether the job would replace an output that may have had the run from another command, or in
// which a run of another name, or of none, has followed one of this name.
func (d *decider) wouldOverwrite(n *plan.Node) bool {
	v := d.ledgerOf(n)
	hasOtherReplacer := v.UnnamedReplacer != nil || path.Dir(v.Replacer) != path.Dir(d.label)
	isFollowed := len(v.SameName) > 0 && hasOtherReplacer
	return n.Replaces() && (isFollowed || d.mayBeRepeatedIn(n))
}

// checkRepeated returns an error if the job would compute an output that has the run from another command.
func (d *decider) checkRepeated() error {
	computed := d.having(Compute)
	i := slices.IndexFunc(computed, d.mayBeRepeatedIn)
	if i < 0 {
		return nil
	}
	lacking := slices.DeleteFunc(slices.Clone(computed), d.mayBeRepeatedIn)
	if len(lacking) == 0 {
		return d.otherArguments()
	}
	return fault.Stopf("run %s had other arguments, and %s already has its rows: add --redo to write them to %s too; "+
		"if this command has other rows to write, give it another name (--id)", d.spec.ID, computed[i].Sink.Path, Paths(lacking))
}

// mayBeRepeatedIn reports whether an output has had the run from a command with other arguments. Its own former address
// does not count as an output that only that command has.
func (d *decider) mayBeRepeatedIn(n *plan.Node) bool {
	c := d.facts.Command
	return slices.ContainsFunc(d.ledgerOf(n).SameName, func(e ledger.Entry) bool {
		others := slices.DeleteFunc(slices.Clone(e.Outputs), func(key string) bool { return slices.Contains(c.Outputs, key) })
		hasOnlyMoved := len(others) == 1 && !slices.Contains(e.Outputs, runs.OutputKey(d.graph, n))
		return hasOnlyMoved || c.Repeats(e.Run)
	})
}

// isRepeatedIn reports whether an output has the rows of the run from a command with other arguments.
func (d *decider) isRepeatedIn(n *plan.Node) bool {
	keepsRows := n.Appends() || n.Creates()
	isOwnLoad := !d.graph.OnlyNew() && !d.spec.Finishes
	repeats := func(e ledger.Entry) bool { return d.facts.Command.Repeats(e.Run) }
	return keepsRows && isOwnLoad && slices.ContainsFunc(d.ledgerOf(n).SameName, repeats)
}

// continueRun gives a retry the time and the files of the first try.
func (d *decider) continueRun() error {
	g, own := d.graph, d.own
	if own == nil {
		return nil
	}
	sameArguments := own.Args == g.Args
	readsStdin := slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.ReadsStdin() })
	hasInput := sameArguments && own.Incremental == g.OnlyNew() && !readsStdin
	if d.spec.Finishes && d.computes() && !hasInput {
		return fault.Stopf("%v, of %s, has lost what it had staged, and only its own command has the arguments and "+
			"the input to compute that again: repeat it first; or %s", own, d.age(own), abandonAdvice(own))
	}
	sameCommand := own.Name != "" && own.Name == d.spec.ID && sameArguments
	completesOwnCommit := len(d.Staged) > 0 && (sameCommand || !d.spec.Finishes)
	if !d.computes() && !completesOwnCommit { // the time of the first try does not matter
		return nil
	}
	if own.Submitted != g.Submitted {
		return &plan.ResumeError{Submitted: own.Submitted}
	}
	if own.Name != "" || d.Partial {
		d.Pinned = own.Files
	}
	return nil
}

// describe says what earlier tries have left to do. It warns of a retry, because its data is as old as the run.
func (d *decider) describe() {
	skipped := d.having(Skip)
	switch {
	case len(d.Staged) > 0 && !d.computes():
		d.warn("this job completes the commit of %v, whose data is from %s", d.Run, d.age(d.own))
	case d.Partial && d.computes():
		d.warn("this job computes %s again for %v, whose data is from %s", Paths(d.having(Compute)), d.Run, d.age(d.own))
	case d.Retries && !d.own.Unlisted && (d.computes() || d.Run.Name == ""):
		d.warn("this job resumes %v, whose data is from %s", d.Run, d.age(d.own))
	}
	if len(skipped) == len(d.graph.Sinks()) {
		d.describeDone(skipped[0])
		return
	}
	for _, n := range skipped {
		note := n.Sink.Path + " is skipped: an earlier try has published it"
		if n.Replaces() && d.label != "" {
			note += ", or a later run has replaced it"
		}
		d.Notes = append(d.Notes, note)
	}
	for _, n := range d.having(Complete) {
		d.Notes = append(d.Notes, n.Sink.Path+" gets the records that an earlier try has staged")
	}
}

// describeDone explains a job that skips all its outputs, of which first is one.
func (d *decider) describeDone(first *plan.Node) {
	if !d.spec.Finishes {
		why := "has already succeeded"
		wasReplaced := !d.graph.OnlyNew() && d.ledgerOf(first).Replacer != ""
		if d.replacesAll() || wasReplaced {
			why += ", or a later run has replaced its outputs"
		}
		d.note("%v %s: nothing is written", d.Run, why)
	}
	if d.Retries && d.own.Repair != "" && !d.own.IsDecided() {
		d.note("its last %s has failed: add --%[1]s to repeat that", d.own.Repair)
	}
	hasSucceeded := d.Run.Name != "" && !d.Retries
	if hasSucceeded && d.spec.Recompute {
		d.warn("--recompute does not change the rows of a run that has succeeded: --redo does")
	}
}

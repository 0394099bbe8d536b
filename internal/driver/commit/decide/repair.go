package decide

import (
	"cmp"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/repair"
	"fletch/internal/driver/commit/runs"
)

// chooseRepair is chooseRun for a redo or a rebuild. Package repair has the rules that make these exact.
func (d *decider) chooseRepair() (err error) {
	defer d.prepareUpdates()
	g := d.graph
	d.own, d.Dead = runs.Named(g, d.facts.Runs), d.facts.Dead
	if err := cmp.Or(runs.CheckIdle(g, d.facts.Runs, d.Dead, d.own), d.checkDestinations()); err != nil {
		return err
	}
	if d.repeatsRepair() {
		d.completeRepair()
		return nil
	}
	isRebuilding := d.own.IsRepairing() && d.own.Repair == plan.Rebuild
	if d.spec.Redo && isRebuilding && d.own.PendingIn(d.sinks) || d.canFinishRepair() {
		return errUnfinished
	}
	if err := d.passOthers(); err != nil {
		return err
	}
	if d.Target, err = repair.Find(d.repairRequest()); err != nil {
		return err
	}
	if d.Target.Submitted != g.Submitted {
		return &plan.ResumeError{Submitted: d.Target.Submitted}
	}
	d.Run = runs.Identity{Name: d.spec.ID, Args: g.Args, Submitted: g.Submitted}
	d.label = d.Run.Label(g.Job)
	for _, n := range d.Target.Spared {
		d.Actions[n.ID] = Skip
	}
	if err := d.supersedeTries(); err != nil {
		return err
	}
	d.Seen = runs.Decisions(g, d.facts.Runs, d.Try)
	return nil
}

func (d *decider) repairRequest() repair.Request {
	r := repair.Request{Graph: d.graph, Command: d.facts.Command}
	for _, n := range d.graph.CommitOrder() {
		r.Outputs = append(r.Outputs, &repair.Output{
			Node:    n,
			Key:     runs.OutputKey(d.graph, n),
			View:    d.ledgerOf(n),
			History: d.facts.Histories[n.ID],
		})
	}
	r.Recorded = d.own != nil
	return r
}

// supersedeTries gives up what earlier tries of the run have staged. It stays owed until the repair has decided.
func (d *decider) supersedeTries() error {
	if d.own == nil {
		return nil
	}
	d.Corrects, d.Moves = &d.own.Identity, map[string]string{}
	for _, o := range d.own.Outputs {
		n := o.SinkIn(d.graph)
		switch {
		case o.State == runs.Begun, n == nil && !o.Pending():
			continue
		case n == nil:
			return fault.Stopf("%v has staged records for an output that this job lacks: first repeat its command, or %s",
				d.own, abandonAdvice(d.own))
		case d.hasCommit(n, o) || d.Actions[n.ID] == Skip:
			d.Found = append(d.Found, o.ID)
		default:
			d.giveUp(n, o)
		}
		d.Moves[o.ID] = runs.Key(d.graph, n)
	}
	return nil
}

// repeatsRepair reports whether the job only has to complete the commit of the same command and code.
func (d *decider) repeatsRepair() bool {
	if d.own == nil || d.own.Repair != d.graph.Repair() || d.own.Args != d.graph.Args {
		return false
	}
	lacking := false
	for key, n := range d.sinks {
		o := d.own.Output(key)
		switch {
		case d.hasCommit(n, o):
		case !o.Pending(), o.State == runs.Refused, o.Code != d.spec.Code, d.mustGiveUp(n, o):
			return false
		default:
			lacking = true
		}
	}
	return lacking
}

// canFinishRepair reports whether an earlier try of the repair has staged all that some outputs lack. That is committed
// first, or they would go on lacking it if this try failed.
func (d *decider) canFinishRepair() bool {
	isStuck := func(o runs.Output) bool {
		n := d.sinks[o.Key]
		return o.Pending() && (n == nil || d.isStuck(n, o))
	}
	isHalfCommitted := d.own.IsRepairing() && (d.own.Has(runs.Published) || d.own.Has(runs.Committing))
	return isHalfCommitted && !slices.ContainsFunc(d.own.Outputs, isStuck)
}

// isFailedRepair reports whether a repair can't commit its first output, and so has changed none.
func (d *decider) isFailedRepair(r *runs.Run) bool {
	if r.Repair == "" || r.Has(runs.Published) || !r.IsPending() {
		return false
	}
	first := r.Outputs[slices.IndexFunc(r.Outputs, runs.Output.Pending)]
	n := d.sinks[first.Key]
	return n != nil && d.isStuck(n, first)
}

// isStuck reports whether what a repair has staged for an output can't be committed.
func (d *decider) isStuck(n *plan.Node, o runs.Output) bool {
	return o.State == runs.Refused && !d.hasCommit(n, o) || d.mustGiveUp(n, o)
}

// finishRepair is what an ordinary job does about an unfinished repair. It never computes one.
func (d *decider) finishRepair() error {
	if !d.spec.Finishes {
		return errUnfinished
	}
	for _, n := range d.graph.CommitOrder() {
		o := d.own.Output(runs.Key(d.graph, n))
		if o.Pending() && d.isStuck(n, o) {
			return fault.Stopf("the %s of %v has not written %s: repeat it (--id %s --%[1]s), or %[5]s",
				d.own.Repair, d.own, n.Sink.Path, d.own.ID(), abandonAdvice(d.own))
		}
	}
	d.completeRepair()
	return nil
}

// completeRepair commits what a repair has staged. The run's name in an output says nothing about that.
func (d *decider) completeRepair() {
	d.Run = d.own.Identity
	d.Retries, d.Partial = true, true
	for _, n := range d.graph.CommitOrder() {
		o := d.own.Output(runs.Key(d.graph, n))
		if !o.Pending() || o.State != runs.Committing && d.hasCommit(n, o) {
			d.skip(n, o, true)
			continue
		}
		d.complete(n, o)
	}
	d.Seen = runs.Decisions(d.graph, d.facts.Runs, d.Try)
	d.warn("this job completes the commit of the %s of %v", d.own.Repair, d.Run)
}

func (d *decider) chooseRepairRanges() error {
	if !d.computes() {
		return nil
	}
	for _, s := range d.facts.Sources {
		r := Range{Keys: map[int]string{}}
		for _, n := range d.having(Compute) {
			key, err := d.keyIn(d.ledgerOf(n), s)
			if r.Keys[n.ID] = key; err != nil {
				return err
			}
		}
		if d.spec.Redo {
			read, err := d.Target.Range(s.Name, r.Keys)
			if err != nil {
				return err
			}
			r = Range{From: read.From, To: read.To, Pinned: true, Keys: r.Keys, Stays: read.Stays}
		}
		d.Ranges[s.ID] = r
	}
	for _, n := range d.having(Compute) {
		if former := d.formerNames(n); d.spec.Rebuild && len(former) > 0 {
			why := n.Sink.Path + " has rows of " + former[0] + ", which the job no longer reads"
			d.Target.Loses(why, repair.NewOutputs)
		}
	}
	return d.Target.CheckSources(d.facts.Declared)
}

func (d *decider) chooseRepairFiles() (err error) {
	l := d.facts.Listing
	switch {
	case l == nil:
		return nil
	case !d.computes():
		return d.checkStagedRepair(l)
	case slices.ContainsFunc(d.having(Compute), d.followsReloaded):
		return d.Target.Refuse("later runs have read the rest of its source, and this job would read all of it")
	}
	d.Choice, err = d.Target.Choose(l.Present)
	d.Warnings, d.Notes = append(d.Warnings, d.Target.Warnings...), append(d.Notes, d.Target.Notes...)
	return err
}

// followsReloaded reports whether a sink has the job's position in a source that a load reads in full. The files of an
// append are compared one by one.
func (d *decider) followsReloaded(n *plan.Node) bool {
	v := d.ledgerOf(n)
	hasPosition := func(source string) bool { return d.hasPosition(v, source) }
	return n.Appends() && slices.ContainsFunc(d.facts.Reloaded, hasPosition) || Upserts(d.graph, n) && v.Since > 0
}

// checkStagedRepair has a repair computed again after its commit, if its inputs may have changed since.
func (d *decider) checkStagedRepair(l *Listing) error {
	originals, _ := ledger.DecodeInputs(d.own.Inputs) //nolint:errcheck // then all count as changed
	staged := map[string]string{}
	for _, in := range originals {
		staged[in.Name] = in.Version
	}
	differs := func(in ledger.Input) bool {
		version, known := staged[in.Name]
		readsAll := d.spec.Rebuild || !d.graph.OnlyNew() || in.Use == ledger.Loaded
		return version != in.Version && (known || readsAll)
	}
	listed := slices.Concat(l.Present.Tracked, l.Loaded)
	changed := slices.ContainsFunc(listed, differs)
	for _, in := range listed {
		delete(staged, in.Name)
	}
	for name := range staged { // a job upstream may have been redone
		changed = changed || len(ledger.OutputsOf(name)) > 0
	}
	if changed || slices.ContainsFunc(d.facts.Sources, Source.ReadsTable) {
		return errUnfinished
	}
	return nil
}

package decide

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/repair"
	"fletch/internal/driver/commit/runs"
)

// passOthers returns an error unless the job may begin beside the unfinished commits of other runs. It warns of those
// that it leaves alone.
func (d *decider) passOthers() error {
	for _, other := range d.facts.Runs {
		if other == d.own && d.graph.Repair() != "" { // see supersedeTries
			continue
		}
		inTheWay := other != d.own && (other.PendingIn(d.sinks) || other.IsCompletedFor(d.graph))
		if inTheWay && d.computes() && !d.spec.Finishes {
			if err := d.pass(other); err != nil {
				return err
			}
		}
		isStranded := func(o runs.Output) bool {
			passed := other != d.own && !d.graph.Exclusive() && !slices.Contains(d.GivesUp, o.ID)
			return o.Pending() && (d.sinks[o.Key] == nil || passed)
		}
		idle := other.Holder == nil || slices.Contains(d.Dead, other.Holder.Job)
		if idle && slices.ContainsFunc(other.Outputs, isStranded) {
			d.warn("%v, of %s, has staged records that this job does not commit: repeat its command to do that, or %s",
				other, d.age(other), abandonAdvice(other))
		}
	}
	return nil
}

func (d *decider) pass(other *runs.Run) error {
	sameCommand := other.Args == d.graph.Args
	switch {
	case d.graph.Repair() == plan.Rebuild && other.Repair != "": // a rebuild is the way out of a redo that can't finish
		d.giveUpAll(other)
		return nil
	case d.isFailedRepair(other):
		d.warn("the %s of %v has failed before it changed an output, and is given up", other.Repair, other)
		d.giveUpAll(other)
		return nil
	case !sameCommand && !other.Has(runs.Decided, runs.Committing, runs.Refused, runs.Published):
		return nil // it has changed no output, and has nothing left to commit
	case d.graph.OnlyNew():
		return errUnfinished
	case d.spec.ID != "" && (other.Name != "" || !sameCommand):
		return errUnfinished
	case sameCommand && other.Name != "":
		return fault.Stopf("%v has not finished its commit: repeat its command, with --id", other)
	case sameCommand:
		return d.startAgain(other)
	case other.Name == "" && d.spec.Resume:
		return fault.Stopf("the run of %s has not finished its commit, but the job's arguments have changed since: "+
			"undo that change to resume it", d.age(other))
	case other.Has(runs.Refused, runs.Lost): // it would hold up runs that don't depend on it
		return nil
	}
	return errUnfinished
}

func (d *decider) giveUpAll(other *runs.Run) {
	for _, o := range other.Outputs {
		if n := d.sinks[o.Key]; n != nil && o.Pending() {
			d.giveUp(n, o)
		}
	}
}

// startAgain gives up a run without a name, whose command is repeated without --resume.
func (d *decider) startAgain(other *runs.Run) error {
	for _, o := range other.Outputs {
		// A directory that the job has to create would fail it only after it has given up the run.
		n, added := d.sinks[o.Key], false
		if n != nil && n.WritesFiles() {
			added = (n.Appends() || n.Creates()) && d.hasCommit(n, o)
		} else if n != nil {
			added = n.Appends() && (o.State == runs.Published || o.State == runs.Committing)
		}
		if added {
			return fault.Stopf("the run of %s has not finished, but has already added its records to %s, or may have: "+
				"finish it with --resume, and no --id; give future runs a name (--id), "+
				"so that repeating the command is enough",
				d.age(other), n.Sink.Path)
		}
		if o.Pending() {
			d.giveUp(n, o)
		}
	}
	return nil
}

// failedBefore returns the labels of the runs that began to replace an output before the job's own, and have failed.
func (d *decider) failedBefore(key string) (labels []string) {
	for _, other := range d.facts.Runs {
		if other == d.own {
			break
		}
		failed := other.Name != "" && !other.IsPending()
		if failed && !other.Incremental && other.Follows[key] != nil {
			labels = append(labels, other.Label(d.graph.Job))
		}
	}
	return labels
}

// checkDestinations returns an error if the job can't tell which of its sinks an unfinished commit is for.
func (d *decider) checkDestinations() error {
	const changed = "%v has not finished its commit, and %s %s has changed since: undo that change until it has; or %s"
	for _, r := range d.facts.Runs {
		if r == d.own && d.graph.Repair() != "" {
			continue
		}
		// Another command may write a table of that name in another database. But if the address is an argument, a retry looks
		// the same.
		isMeant := r.Name == d.spec.ID && (r.Name != "" || d.spec.Resume)
		mayBeOwn := r.Args == d.graph.Args || isMeant
		for _, o := range r.Outputs {
			if o.State == runs.Begun || d.sinks[o.Key] != nil || !r.IsPending() {
				continue
			}
			for _, n := range d.graph.Sinks() {
				if o.HasDestination(n) {
					return fault.Stopf(changed, r, "the number of outputs named", n.Sink.Path, abandonAdvice(r))
				} else if r.Args == d.graph.Args && o.HasPath(n) { // another name would not help
					return fault.Stopf(changed, r, "the address of", n.Sink.Path, movedAdvice(r))
				} else if mayBeOwn && o.HasPath(n) {
					return fault.Stopf(changed+"; if this is another destination, give this run another name (--id)",
						r, "the address of", n.Sink.Path, movedAdvice(r))
				}
			}
		}
	}
	return nil
}

// checkModes stops a job before it appends what its run has staged to replace an output, or the other way round. A table
// stages the mode with its rows, and the record has that of an append to a directory.
func (d *decider) checkModes() error {
	for _, n := range d.graph.CommitOrder() {
		o := d.own.Output(runs.Key(d.graph, n))
		if !o.Pending() || o.Update == nil || d.own.Repair == plan.Rebuild || n.WritesTable() || d.hasCommit(n, o) {
			continue
		}
		differs := o.Update.Replaces != n.Replaces()
		if n.WritesFiles() {
			// Version 1.10 does not record that it appends, but nothing else is staged beside a manifest without replacing it.
			mayErase := !o.Update.Replaces && !o.Appends && n.Sink.CopyOf == "" && d.ledgerOf(n).Job != "" && d.spec.Finishes
			differs = o.Update.Replaces && n.Sink.Mode == plan.Append || mayErase && n.Replaces()
		}
		if differs {
			return fault.Stopf("%v has not finished its commit to %s, and only one of it and this job replaces that "+
				"output: repeat its command as it was; or %s", d.own, n.Sink.Path, abandonAdvice(d.own))
		}
	}
	return nil
}

// withWayOut completes the stop of a job that has to compute an output to finish another run. Before a repair, the
// stop's own advice may be that very repair.
func (d *decider) withWayOut(err error) error {
	finishes := d.spec.Finishes && d.Admitted && d.own != nil
	switch {
	case !finishes || errors.As(err, new(*plan.ResumeError)):
	case d.spec.Redo || d.spec.Rebuild:
		return fault.Stopf("%v has lost what it had staged for %s, and is in the way of this repair: %s, and redo it afterwards",
			d.own, Paths(d.having(Compute)), abandonAdvice(d.own))
	case !errors.Is(err, errUnfinished) && d.computes() && d.Pinned != nil:
		return fmt.Errorf("%w. If %v can't be finished, %s", err, d.own, abandonAdvice(d.own))
	}
	return err
}

// CompleteRefusal adds to the refusal of a repair that an earlier try has left its commit unfinished. Its staged rows
// would stay, and may hold up other jobs. It returns other errors as they are.
func (f *Facts) CompleteRefusal(err error) error {
	if !repair.IsRefusal(err) {
		return err
	}
	own := runs.Named(f.Graph, f.Runs)
	if own == nil || !own.IsRepairing() {
		return err
	}
	return fmt.Errorf("%w. An earlier try of the %s has not finished its commit: complete that by repeating the "+
		"command without --%[2]s, or else %s", err, own.Repair, abandonAdvice(own))
}

func abandonAdvice(r *runs.Run) string { return "give it up (fletch runs abandon --id " + r.ID() + ")" }

// movedAdvice says how a run gets past a new address of an output, as after a failover.
func movedAdvice(r *runs.Run) string {
	mayBePartial := r.Has(runs.Published) || r.Has(runs.Committing) && r.Has(runs.Decided)
	canBeRedone := r.Name != "" || r.Incremental
	if mayBePartial && canBeRedone {
		return fmt.Sprintf("write it at the new address (--id %s --%s); or %s",
			r.ID(), cmp.Or(r.Repair, plan.Redo), abandonAdvice(r))
	}
	return abandonAdvice(r) + ", and repeat the command"
}

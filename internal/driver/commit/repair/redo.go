package repair

import (
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// findRun finds the entries of the run to redo, and checks what has happened to each output since.
func (t *Target) findRun() error {
	for _, o := range t.Outputs {
		if err := t.findIn(o); err != nil {
			return err
		}
		t.origins = append(t.origins, o.Redone...)
	}
	if len(t.origins) == 0 {
		if err := t.findUndone(); err != nil {
			return err
		}
	}
	if err := t.checkOrigins(); err != nil {
		return err
	}
	t.Outputs = slices.DeleteFunc(t.Outputs, t.spare)
	if len(t.Outputs) == 0 {
		return t.Refuse("a later run has replaced its outputs")
	}
	for _, o := range t.Outputs {
		if err := t.check(o); err != nil {
			return err
		}
		t.describe(o)
	}
	return nil
}

func (t *Target) isOfRun(e *ledger.Entry) bool {
	return e.Job == t.Command.Job && e.ID() == t.Command.Name
}

func filter(entries []*ledger.Entry, keeps func(*ledger.Entry) bool) []*ledger.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e *ledger.Entry) bool { return !keeps(e) })
}

// findIn sets the entries that are redone in an output. Names are scoped by outputs, so several runs may have one name.
func (t *Target) findIn(o *Output) error {
	named := filter(o.History.Entries, func(e *ledger.Entry) bool { return t.isOfRun(e) && o.History.Has(e) })
	isMeant := func(e *ledger.Entry) bool {
		return e.Args == t.Command.Args || e.Kind == ledger.Incremental && ledger.Nested(e.Outputs, t.Command.Outputs)
	}
	if o.Redone = filter(named, isMeant); len(o.Redone) > 0 {
		return nil
	}
	o.Redone = filter(named, t.mayBeMeant)
	several := slices.ContainsFunc(o.Redone, func(e *ledger.Entry) bool { return e.Args != o.Redone[0].Args })
	if several || len(o.Redone) == 0 && len(named) > 0 {
		return fault.Stopf("it is unclear which run %s of %v is meant: give the job the arguments that this run had",
			t.Command.Name, o)
	}
	return nil
}

// mayBeMeant reports whether a run with other arguments may be the command's, rather than one for other outputs.
func (t *Target) mayBeMeant(e *ledger.Entry) bool {
	lacksIt := func(o *Output) bool {
		return !slices.ContainsFunc(o.History.Entries, func(its *ledger.Entry) bool { return its.Label() == e.Label() })
	}
	sharesOutputs := ledger.Nested(e.Outputs, t.Command.Outputs) || !slices.ContainsFunc(t.Outputs, lacksIt)
	return e.Kind == ledger.Incremental || t.Recorded || sharesOutputs || t.Command.HasInputOf(e.Run)
}

// findUndone looks for a run that no output has any more.
func (t *Target) findUndone() error {
	for _, o := range t.Outputs {
		if former := filter(o.History.Entries, t.isOfRun); len(former) > 0 {
			t.origins = former[len(former)-1:]
			return nil
		}
	}
	for _, o := range t.Outputs {
		if why := t.whyUnknown(o); why != "" {
			return t.Refuse("%v %s", o, why)
		}
	}
	if t.Recorded {
		return fault.Permanentf("no output has the rows of run %s, so there is nothing to redo: leave out --redo", t.Command.Name)
	}
	return fault.Permanentf("the outputs have no run %s of job %s: fletch runs list shows their runs", t.Command.Name, t.Command.Job)
}

// hasLabel reports whether an output knows the run's name, with any arguments.
func (t *Target) hasLabel(o *Output) bool {
	return o.View.HasLabel(t.Command.Label()) || len(o.View.SameName) > 0
}

// whyUnknown says why an output may have rows of the run that no entry names.
func (t *Target) whyUnknown(o *Output) string {
	switch v := o.View; {
	case v.Lost || o.History.Incomplete:
		return "has lost its record of earlier runs"
	case !t.hasLabel(o):
		return ""
	case v.Replacer != "" && v.Replacer != t.Command.Label():
		return "has been replaced since"
	}
	return "has no record of the run's files, because it stored only its name, or they were replaced since"
}

// checkOrigins checks that the job can read what the run has read, and takes the run's time.
func (t *Target) checkOrigins() error {
	t.Submitted, t.Listed = t.origins[0].Submitted, t.origins[0].Listed
	for _, e := range t.origins {
		switch t.Submitted = min(t.Submitted, e.Submitted); {
		case e.Unlisted:
			return t.Refuse("it had too many inputs to record them")
		case e.Rewrites || e.Kind == ledger.Copy:
			return t.Refuse("it has overwritten its own input")
		case e.Kind == ledger.Incremental && !t.Graph.OnlyNew():
			return t.Refuse("it has read only what was new, and the job no longer does")
		}
	}
	isDropped := func(key string) bool { return !slices.Contains(t.Command.Outputs, key) }
	if slices.ContainsFunc(t.origins[0].Outputs, isDropped) {
		t.warn("run %s also had an output that this job lacks: unless that has only moved, it keeps the old rows",
			t.Command.Name)
	}
	t.checkArguments()
	return nil
}

// checkArguments stops a redo whose arguments may select other rows than those of its run.
func (t *Target) checkArguments() {
	earlier := t.origins[0].Arguments()
	includes := func(o *Output) bool { return o.View.Equivalence.Includes(earlier) }
	switch {
	case slices.ContainsFunc(t.Outputs, includes):
	case t.Graph.Adopt:
		t.warn("run %s had other arguments: the redo uses the present ones", t.Command.Name)
	default:
		why, _ := newfiles.OtherArguments(earlier, t.Command)
		t.stops = append(t.stops, fmt.Errorf("run %s has written its rows %s: give the job those of that run; or add "+
			"--adopt, which replaces the rows with what the present ones select", t.Command.Name, why))
	}
}

// spare leaves an output alone if the job replaces it each time, and a later run has done so.
func (t *Target) spare(o *Output) bool {
	if !o.Replaces() || len(o.Redone) > 0 || !slices.ContainsFunc(o.History.Present(), t.isLaterReplacer) {
		return false
	}
	t.Spared = append(t.Spared, o.Node)
	t.note("%v stays as it is, because a later run has replaced it", o)
	return true
}

func (t *Target) isLaterReplacer(e *ledger.Entry) bool {
	return e.Replaces && e.Submitted > t.Submitted
}

func (t *Target) check(o *Output) error {
	v := o.View
	isBehind := v.Lost || v.Ahead || v.Recreated
	hasUnrecordedRows := v.Unrecorded && o.Appends()
	if t.Graph.OnlyNew() && (isBehind || hasUnrecordedRows) {
		return t.Refuse("%v does not know all inputs of its rows", o)
	}
	var rows int64
	for _, e := range o.Redone {
		if fate, by := o.History.Fate(e); fate == ledger.Compacted && e.Rows > 0 {
			return t.Refuse("%v has compacted its files in %v, so their rows can't be told apart", by.Run, o)
		}
		rows += e.Rows
	}
	isErased := func(e *ledger.Entry) bool {
		isEarlierResult := len(o.Redone) == 0 && e.Replaces
		return e.Rows > 0 && !slices.Contains(o.Redone, e) && !isEarlierResult
	}
	hasOtherParts := len(o.Redone) > 0 && (o.View.Rows > rows || o.View.Foreign)
	if o.Replaces() && (hasOtherParts || slices.ContainsFunc(o.History.Present(), isErased)) {
		return t.Refuse("the job replaces %v, which has rows of other runs", o)
	}
	if len(o.Redone) == 0 {
		return t.checkLacking(o)
	}
	return t.checkAppending(o)
}

// checkAppending stops a job that would append what its run has replaced. Only a replacement spares later runs.
func (t *Target) checkAppending(o *Output) error {
	if !o.Appends() || !slices.ContainsFunc(o.Redone, (*ledger.Entry).ReplacesPartitions) {
		return nil
	}
	return fault.Stopf("run %s has replaced partitions of %v, but the job now appends there: redo it with "+
		"sink.ReplacePartitions", t.Command.Name, o)
}

// checkLacking returns an error unless an output certainly lacks the run, and has not replaced it.
func (t *Target) checkLacking(o *Output) error {
	for _, e := range o.History.Entries {
		fate, by := o.History.Fate(e)
		// A job that has finished the run with other arguments has not stored its name.
		isRunWithoutName := e.Job == t.Command.Job && e.Name == "" && e.Submitted == t.Submitted
		if isRunWithoutName && o.History.Has(e) {
			return t.Refuse("%v has the rows of %s from run %s: redo that run for this output alone",
				o, t.Command.Name, e.ID())
		}
		hasErasedRun := t.isLaterReplacer(e) && !e.Rewrites && !t.isOfRun(e)
		if fate != ledger.Undone && hasErasedRun {
			return t.Refuse("%v has replaced all rows of %v since", e.Run, o)
		} else if t.isOfRun(e) && fate == ledger.Replaced {
			return t.Refuse("%v has replaced all rows of %v since", by.Run, o)
		}
	}
	if why := t.whyUnknown(o); why != "" {
		return t.Refuse("%v %s", o, why)
	}
	if t.mayHaveNoEntry(o) {
		return t.Refuse("%v kept no state when the run wrote its outputs, so it may have the rows", o)
	}
	wasRebuilt := func(other *Output) bool {
		return slices.ContainsFunc(filter(other.History.Entries, t.isOfRun), isRebuild)
	}
	isEarlier := func(e *ledger.Entry) bool { return e.Submitted < t.Submitted && e.Rows > 0 }
	if slices.ContainsFunc(t.Outputs, wasRebuilt) && slices.ContainsFunc(o.History.Present(), isEarlier) {
		return t.Refuse("it was a rebuild, and %v still has the rows of earlier runs", o)
	}
	// The redo replaces even a directory that the job only creates, so a mistaken path must not cost its rows.
	wasOutput := func(e *ledger.Entry) bool { return slices.Contains(e.Outputs, o.Key) }
	exists := o.View.Job != "" || o.View.Unrecorded
	if o.Replaces() && exists && !slices.ContainsFunc(t.origins, wasOutput) {
		return fault.Stopf("%v exists, and was no output of run %s: correct the job's arguments, or remove it",
			o, t.Command.Name)
	}
	if o.View.Unrecorded && o.Appends() {
		return t.Refuse("%v has rows of unknown origin, which may be those of the run", o)
	}
	return nil
}

// mayHaveNoEntry reports whether the run would have left no trace in an output. A database keeps state only from its
// first named or incremental run on.
func (t *Target) mayHaveNoEntry(o *Output) bool {
	// The entry of an earlier redo has a name, even if the run had none.
	isUnnamed := func(e *ledger.Entry) bool { return t.isOfRun(e) && e.Kind == ledger.Full && e.Name == "" }
	isPlainLoad := slices.ContainsFunc(t.Outputs, func(other *Output) bool {
		return slices.ContainsFunc(other.History.Entries, isUnnamed)
	})
	isDatabase := o.Connector != nil && !o.WritesTable()
	keptState := slices.ContainsFunc(o.History.Entries, func(e *ledger.Entry) bool { return e.Submitted < t.Submitted })
	return isPlainLoad && isDatabase && o.Appends() && !keptState
}

func (t *Target) describe(o *Output) {
	if o.View.Truncated && !o.Replaces() {
		t.warn("%v is empty, although earlier runs have written rows there: they are not written again", o)
	}
	if len(o.Redone) == 0 {
		t.note("the redo adds the rows of run %s to %v, which lacks them", t.Command.Name, o)
		return
	}
	r := t.Removal(o)
	what := units.Plural(int(r.Rows), "row")
	if len(r.Files) > 0 {
		var names []string
		for _, f := range r.Files {
			names = append(names, f.Name)
		}
		what += " (" + some(names) + ")"
	}
	t.note("the redo replaces in %v: %s", o, what)
}

// Removal returns what the repair removes from an output as it is now.
func (t *Target) Removal(o *Output) *plan.Removal {
	e := ledger.Entry{Run: t.Command, Repair: t.Graph.Repair(), Redoes: t.Commits(o.ID)}
	e.Submitted, e.Listed = t.Submitted, t.Listed
	r := o.History.Removal(&e)
	r.ErasesOthers = t.Graph.Adopt
	return r
}

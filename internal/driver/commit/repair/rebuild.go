package repair

import (
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// findAll checks that the job can write all rows of its outputs again.
func (t *Target) findAll() error {
	for _, o := range t.Outputs {
		if err := t.checkNewName(o); err != nil {
			return err
		}
		if other := t.otherWriter(o); other != "" {
			t.Loses(fmt.Sprintf("%v also has rows of job %s", o, other), NewOutputs)
		}
		if t.hasUnknownInputs(o) {
			why := fmt.Sprintf("%v has rows whose inputs are unknown, and the job makes only those of the present input", o)
			t.Loses(why, NewOutputs)
		} else if part := unrecordedPart(o); part != "" {
			t.Loses(fmt.Sprintf("%v has rows of a run with neither a name nor a position, as in %s", o, part), NewOutputs)
		}
		t.note("the rebuild replaces all rows of %v, from %s",
			o, units.Plural(len(o.History.Present()), "recorded run"))
	}
	return nil
}

// hasUnknownInputs reports whether an output has rows of jobs that the rebuild can't check against the present input.
func (t *Target) hasUnknownInputs(o *Output) bool {
	isUnlisted := func(e *ledger.Entry) bool { return e.Unlisted && e.IsUntracked() && e.Rows > 0 }
	return o.View.Lost || o.View.Unrecorded || o.History.Incomplete || slices.ContainsFunc(o.History.Present(), isUnlisted)
}

func isRebuild(e *ledger.Entry) bool { return e.Repair == plan.Rebuild }

func (t *Target) checkNewName(o *Output) error {
	named := filter(o.History.Entries, t.isOfRun)
	if (len(named) > 0 || t.hasLabel(o)) && !slices.ContainsFunc(named, isRebuild) {
		return fault.Stopf("%v already has a run %s: give the rebuild a new name (--id), or replace only that run with --redo",
			o, t.Command.Name)
	}
	return nil
}

// otherWriter returns another job whose rows an output has, unless this one has taken over its position or its load.
func (t *Target) otherWriter(o *Output) string {
	h, job := o.History, t.Command.Job
	adopted := map[*ledger.Entry]bool{}
	for _, r := range h.Readings(job).All {
		adopted[r.Entry] = adopted[r.Entry] || r.Entry.IsUntracked() && slices.ContainsFunc(r.Names, isAdopted)
	}
	moved := map[string]bool{} // the positions in tables and connectors that the job has moved since
	for _, e := range slices.Backward(h.Present()) {
		for _, a := range e.Advances {
			adopted[e], moved[a.Source] = adopted[e] || moved[a.Source], moved[a.Source] || e.Job == job
		}
		if e.Rows > 0 && !h.SharesPosition(e, job) && !adopted[e] {
			return e.Job
		}
	}
	return unrecordedWriter(o, job)
}

func isAdopted(in ledger.Input) bool { return in.Use == ledger.Adopted || in.Use == ledger.Moved }

// chooseAll chooses all files, but only one of those that the outputs know to be copies of each other.
func (c *chooser) chooseAll() error {
	copies := map[string]string{}
	for _, o := range c.Outputs {
		for _, r := range c.readings[o].All {
			name, err := c.locate(r)
			switch {
			case err != nil:
				return err
			case name == "" && r.Use != ledger.Skipped && !c.needsNoFile(r) && !c.isSuperseded(o, r):
				c.gone = append(c.gone, r)
			case name != "" && copies[name] == "":
				c.Recorded[name] = ledger.Input{}
				for _, in := range r.Names {
					copies[in.Name] = name
				}
			}
		}
		if missing := o.History.Unnamed - c.countUnnamed(o); missing > 0 && c.Damage[o.ID] == nil {
			why := fmt.Sprintf("the job does not find %s that %v has consumed without recording names "+
				"(nothing is lost if these were only moved, compacted or rebuilt)",
				units.Plural(int(missing), "file"), o)
			c.Loses(why, "put all input back")
		}
	}
	for _, in := range c.Tracked {
		if original := copies[in.Name]; original != "" && original != in.Name {
			c.Recorded[in.Name] = ledger.Input{Use: ledger.Adopted, Was: original}
		} else {
			c.Recorded[in.Name] = ledger.Input{}
		}
	}
	return nil
}

// isSuperseded reports whether the listed parts of an output upstream take the place of a vanished one. They do unless
// the user has said that a replacement there had other rows.
func (c *chooser) isSuperseded(o *Output, r *ledger.Reading) bool {
	for _, u := range c.Upstreams {
		keeps := func(e *ledger.Entry) bool { return e.Number > r.Entry.Number && slices.Contains(e.Keeps, u.Name) }
		isReplaced := func(in ledger.Input) bool { return u.HasReplaced(in.Name) && c.listsBeside(u, in.Name) }
		if slices.ContainsFunc(r.Names, isReplaced) {
			return !slices.ContainsFunc(o.History.Entries, keeps)
		}
	}
	return c.hasSuccessor(r)
}

// countUnnamed counts the consumed files without an entry of their own that are accounted for.
func (c *chooser) countUnnamed(o *Output) (n int64) {
	readings := c.readings[o]
	for i, known := range c.Known[o.ID] {
		if known && len(readings.ByName[c.Tracked[i].Name]) == 0 {
			n++
		}
	}
	for _, r := range readings.All {
		if isAdopted(r.Input) { // after a move or a change
			n++
		}
	}
	return n
}

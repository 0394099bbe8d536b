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
			if err := t.Loses(fmt.Sprintf("%v also has rows of job %s", o, other), NewOutputs); err != nil {
				return err
			}
		}
		if t.hasUnknownInputs(o) {
			t.warn("%v has rows whose inputs are unknown: the rebuild keeps only what it makes of the present input", o)
		} else if part := unrecordedPart(o); part != "" {
			why := fmt.Sprintf("%v has rows of a run with neither a name nor a position, as in %s", o, part)
			if err := t.Loses(why, NewOutputs); err != nil {
				return err
			}
		}
		t.note("the rebuild replaces all rows of %v, from %s and any other writers",
			o, units.Plural(len(o.History.Present()), "recorded run"))
	}
	return nil
}

func (t *Target) hasUnknownInputs(o *Output) bool {
	isOfUnknownRun := func(r *ledger.Reading) bool { return isAdopted(r.Input) && len(ledger.OutputsOf(r.Name)) == 0 }
	return o.View.Lost || o.View.Foreign || o.isUntracked() || o.History.Incomplete || o.History.Unnamed > 0 ||
		predatesLedger(o) ||
		slices.ContainsFunc(o.History.Readings(t.Command.Job).All, isOfUnknownRun)
}

// unrecordedPart returns a part of a directory that was appended without an entry, if any. It passes over the parts
// before the first recorded one, which predatesLedger accounts for.
func unrecordedPart(o *Output) string {
	recorded := map[string]bool{}
	for _, e := range o.History.Entries {
		for _, f := range e.Files {
			recorded[f.Name] = true
		}
	}
	followsEntry := false
	for _, p := range o.View.Parts {
		if followsEntry && !recorded[p.Name] && p.Rows > 0 {
			return p.Name
		}
		followsEntry = followsEntry || recorded[p.Name]
	}
	return ""
}

func isRebuild(e *ledger.Entry) bool { return e.Repair == plan.Rebuild }

func (t *Target) checkNewName(o *Output) error {
	named := filter(o.History.Entries, t.isOfRun)
	if (len(named) > 0 || t.hasLabel(o)) && !slices.ContainsFunc(named, isRebuild) {
		return fault.Permanentf("%v already has a run %s: give the rebuild a new name (--id), or replace only that run with --redo",
			o, t.Command.Name)
	}
	return nil
}

// otherWriter returns another job whose rows an output has, unless this one has taken over its position or its load.
func (t *Target) otherWriter(o *Output) string {
	h, job := o.History, t.Command.Job
	adopted := map[*ledger.Entry]bool{}
	for _, r := range h.Readings(job).All {
		adopted[r.Entry] = adopted[r.Entry] || r.Use == ledger.Loaded && slices.ContainsFunc(r.Names, isAdopted)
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
			case name == "" && r.Use != ledger.Skipped && !c.isLoaded(r) && !c.hasSuccessor(r):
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
			if err := c.Loses(why, "put all input back"); err != nil {
				return err
			}
		}
	}
	for _, in := range c.Followed {
		if original := copies[in.Name]; original != "" && original != in.Name {
			c.Recorded[in.Name] = ledger.Input{Use: ledger.Adopted, Was: original}
		} else {
			c.Recorded[in.Name] = ledger.Input{}
		}
	}
	return nil
}

// countUnnamed counts the consumed files without an entry of their own that are accounted for.
func (c *chooser) countUnnamed(o *Output) (n int64) {
	readings := c.readings[o]
	for i, known := range c.Known[o.ID] {
		if known && len(readings.ByName[c.Followed[i].Name]) == 0 {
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

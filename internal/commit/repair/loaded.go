package repair

import (
	"slices"

	"fletch/internal/commit/ledger"
	"fletch/internal/commit/newfiles"
	"fletch/internal/plan"
)

// chooseLoaded chooses the files of a job without a position: all that it lists, except those that belong to other runs.
// Such a job does not say which of its inputs are the run's own, and which are lookup tables.
func (c *chooser) chooseLoaded() error {
	var rewritten []*ledger.Reading
	for _, o := range c.Outputs {
		for _, r := range c.ownReadings(o) {
			switch name, err := c.locate(r); {
			case err != nil:
				return err
			case name != "":
				c.Recorded[name] = ledger.Input{}
			case c.hasSuccessor(r), c.isReplacedPart(r):
				rewritten = append(rewritten, r)
			case !c.isLoaded(r):
				c.gone = append(c.gone, r.Name)
			}
		}
	}
	if len(c.gone) > 0 {
		return nil
	}
	if err := c.checkOwnInput(); err != nil {
		return err
	}
	c.chooseLate(rewritten)
	return nil
}

// isReplacedPart reports whether a job that replaces all its outputs has read an earlier result of another job.
func (c *chooser) isReplacedPart(r *ledger.Reading) bool {
	dirs := ledger.OutputsOf(r.Name)
	keepsRows := func(n *plan.Node) bool { return !n.Replaces() || slices.Contains(dirs, n.Sink.Path+"/") }
	return !slices.ContainsFunc(c.Graph.Sinks(), keepsRows) && slices.ContainsFunc(c.Upstreams, func(u *ledger.Upstream) bool {
		return u.Contains(r.Name) && len(u.Entries) > 0 && c.lists(u)
	})
}

// checkOwnInput returns an error if the redo would repeat another run: it has no file of its own, and the other run's
// arguments or, with the same arguments, its files. That happens if a supplier overwrites one file each night.
func (c *chooser) checkOwnInput() error {
	for name := range c.Recorded {
		if len(c.otherReaders(name, true)) == 0 {
			return nil
		}
	}
	isRepeated := func(e *ledger.Entry) bool { return e.Job == c.Command.Job && e.Args == c.Command.Args && !c.isOfRun(e) }
	for _, o := range c.Outputs {
		switch others := filter(o.History.Present(), isRepeated); {
		case len(others) == 0 || o.Replaces():
		case c.hasOtherArguments():
			return stop("these are the arguments of run %s, so nothing has changed: give the job those of run %s",
				others[0].ID(), c.Command.Name)
		case len(c.changed) > 0:
			return c.Refuse("the input of a later run has taken the place of %s: put the earlier version back", some(c.changed))
		}
	}
	return nil
}

// otherReaders returns the job's other runs that have read a file, in its present version or in any.
func (c *chooser) otherReaders(name string, sameVersion bool) (entries []*ledger.Entry) {
	for _, o := range c.Outputs {
		for _, r := range c.readings[o].ByName[name] {
			isOther := !isOwn(o, r) && !o.Replaces() && o.History.SharesPosition(r.Entry, c.Command.Job)
			if isOther && (!sameVersion || r.Version == c.listed[name].Version) {
				entries = append(entries, r.Entry)
			}
		}
	}
	return entries
}

// chooseLate decides about the files that the run has not read. A source without any of its files is new, and is read
// in full. So is the output of another job that has rewritten some of them.
func (c *chooser) chooseLate(rewritten []*ledger.Reading) {
	whole := map[string]bool{}
	for _, r := range rewritten {
		whole[ledger.OutputsOf(r.Name)[0]] = true
	}
	isChosen := func(in ledger.Input) bool { _, chosen := c.Recorded[in.Name]; return chosen }
	hasUnnamed := slices.ContainsFunc(c.Outputs, func(o *Output) bool { return o.History.Unnamed > 0 })
	var late, omitted []string
	for _, files := range c.Loaded {
		if !slices.ContainsFunc(files, isChosen) {
			continue
		}
		for _, in := range files {
			switch dirs := ledger.OutputsOf(in.Name); {
			case isChosen(in), len(dirs) > 0 && whole[dirs[0]]:
			case hasUnnamed || len(c.otherReaders(in.Name, false)) > 0:
				c.Omitted[in.Name], omitted = true, append(omitted, in.Name)
			default:
				late = append(late, in.Name)
			}
		}
	}
	if len(late) > 0 {
		c.Choice.Warnings = append(c.Choice.Warnings, "the redo also reads files that no run has read: "+newfiles.Names(late))
	}
	if len(omitted) > 0 {
		c.Choice.Warnings = append(c.Choice.Warnings, "the redo leaves out files of other runs: "+newfiles.Names(omitted))
	}
}

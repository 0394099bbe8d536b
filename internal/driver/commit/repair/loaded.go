package repair

import (
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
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
				if err := c.checkUnloaded(o, r, name); err != nil {
					return err
				}
			case c.hasSuccessor(r), c.isReplacedPart(r):
				rewritten = append(rewritten, r)
			case !c.isLoaded(r):
				c.gone = append(c.gone, r)
			}
		}
	}
	if len(c.gone) > 0 && !c.Graph.Adopt {
		return nil
	}
	follows := func(o *Output) bool { return len(o.View.FileRoots(c.Command.Job)) > 0 }
	if len(rewritten) > 0 && slices.ContainsFunc(c.Outputs, follows) {
		return fault.Permanentf("later runs have read the rest of the input of run %s, and this job would read all of it: redo the "+
			"run with the job that reads only new files", c.Command.Name)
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
	isReplaced := func(u *ledger.Upstream) bool {
		return u.Contains(r.Name) && len(u.Entries) > 0 && c.listsBeside(u, r.Name)
	}
	return !slices.ContainsFunc(c.Graph.Sinks(), keepsRows) && slices.ContainsFunc(c.Upstreams, isReplaced)
}

// checkUnloaded returns an error if an output has the rows of a file only from another run. r is the
// file's reading in the output from. If other loads have read it there too, it is a lookup table.
func (c *chooser) checkUnloaded(from *Output, r *ledger.Reading, name string) error {
	isShared := func(other *ledger.Reading) bool { return other != r && other.Use == ledger.Loaded }
	if slices.ContainsFunc(c.readings[from].ByName[r.Name], isShared) {
		return nil
	}
	for _, o := range c.Outputs {
		if !o.Appends() {
			continue
		}
		if err := c.checkUnread(o, append(slices.Clip(r.Names), c.listed[name]), false); err != nil {
			return err
		}
	}
	return nil
}

// checkOwnInput returns an error if the redo may repeat another run. A run without a file of its own differs from others
// only in its arguments, or in the version of a file that is overwritten each night.
func (c *chooser) checkOwnInput() error {
	for name := range c.Recorded {
		if len(c.otherReadings(name)) == 0 {
			return nil
		}
	}
	isRepeated := func(e *ledger.Entry) bool {
		return e.Job == c.Command.Job && e.Args == c.Command.Args && !c.isOfRun(e)
	}
	for _, o := range c.Outputs {
		others := filter(o.History.Present(), isRepeated)
		if len(others) == 0 || o.Replaces() {
			continue
		}
		if c.hasOtherArguments() && !c.Graph.Adopt {
			return fault.Permanentf("these are the arguments of run %s, whose rows the redo may double: give the job those of run "+
				"%s; or add --adopt, if the arguments select no rows", others[0].ID(), c.Command.Name)
		}
		for _, r := range c.ownReadings(o) {
			if err := c.checkVersion(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkVersion returns an error if an input has changed, and its version was all that set the run apart.
func (c *chooser) checkVersion(r *ledger.Reading) error {
	isNewer := func(table ledger.Input) bool { return table.Name == r.Name && table.Version != r.Version }
	isSame := func(other *ledger.Reading) bool { return other.Version == r.Version }
	changed := slices.Contains(c.changed, r.Name) || slices.ContainsFunc(c.Tables, isNewer)
	switch {
	case r.Version == "":
		c.warn("the redo reads %s as it is now, which must still have the input of run %s", r.Name, c.Command.Name)
	case changed && !c.Graph.Adopt && !slices.ContainsFunc(c.otherReadings(r.Name), isSame):
		return fault.Permanentf("the input of a later night may have taken the place of %s, so nothing has changed: once it has "+
			"the input of run %s, add --adopt", r.Name, c.Command.Name)
	}
	return nil
}

// otherReadings returns those of a file by the job's other runs.
func (c *chooser) otherReadings(name string) (others []*ledger.Reading) {
	for _, o := range c.Outputs {
		for _, r := range c.readings[o].ByName[name] {
			if c.isOther(o, r) {
				others = append(others, r)
			}
		}
	}
	return others
}

func (c *chooser) isOther(o *Output, r *ledger.Reading) bool {
	return !isOwn(o, r) && !o.Replaces() && o.History.SharesPosition(r.Entry, c.Command.Job)
}

// takenByOthers returns the listed files that other runs have read, also under another name.
func (c *chooser) takenByOthers() map[string]bool {
	taken := map[string]bool{}
	for _, o := range c.Outputs {
		for _, r := range c.readings[o].All {
			if !c.isOther(o, r) {
				continue
			}
			for _, in := range r.Names {
				taken[in.Name] = true
			}
			for _, name := range c.findMoved(r) {
				taken[name] = true
			}
		}
	}
	return taken
}

// chooseLate decides about the files that the run has not read. A source in which it has no file of its own is a lookup
// table, and is read in full. So is the output of another job that has rewritten some of its files.
func (c *chooser) chooseLate(rewritten []*ledger.Reading) {
	whole := map[string]bool{}
	for _, r := range rewritten {
		for _, dir := range ledger.OutputsOf(r.Name) {
			whole[dir] = true
		}
	}
	isLoad := func(r *ledger.Reading) bool { return r.Use == ledger.Loaded }
	isOwnFile := func(in ledger.Input) bool {
		return c.isChosen(in.Name) && !slices.ContainsFunc(c.otherReadings(in.Name), isLoad)
	}
	hasUnnamed := slices.ContainsFunc(c.Outputs, func(o *Output) bool { return o.History.Unnamed > 0 })
	taken := c.takenByOthers()
	var late, omitted []string
	for _, files := range c.Loaded {
		if !slices.ContainsFunc(files, isOwnFile) {
			continue
		}
		for _, in := range files {
			switch dirs := ledger.OutputsOf(in.Name); {
			case c.isChosen(in.Name), len(dirs) > 0 && whole[dirs[0]]:
			case hasUnnamed || taken[in.Name]:
				c.Omitted[in.Name], omitted = true, append(omitted, in.Name)
			default:
				late = append(late, in.Name)
			}
		}
	}
	for _, in := range c.listed {
		if !c.Omitted[in.Name] {
			c.Recorded[in.Name] = ledger.Input{Use: ledger.Loaded}
		}
	}
	if len(late) > 0 {
		c.warn("the redo also reads files that no run has read: %s", newfiles.Names(late))
	}
	if len(omitted) > 0 {
		c.warn("the redo leaves out files of other runs: %s", newfiles.Names(omitted))
	}
}

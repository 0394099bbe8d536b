package repair

import (
	"path"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
)

// chooseLoaded chooses the files of a load: all that it lists. These must include the run's own, and none that an output
// has from another run.
func (c *chooser) chooseLoaded() error {
	located := map[string]bool{}
	for _, o := range c.Outputs {
		for _, r := range c.ownReadings(o) {
			switch name, err := c.locate(r); {
			case err != nil:
				return err
			case name != "":
				located[name] = true
			case !c.needsNoFile(r) && !c.hasSuccessor(r) && !c.isReplacedPart(r):
				c.gone = append(c.gone, r)
			}
		}
	}
	if len(c.gone) > 0 && !c.Graph.Adopt {
		return nil
	}
	for i, in := range c.Tracked {
		c.Recorded[in.Name] = ledger.Input{}
		for _, o := range c.Outputs {
			if !o.Appends() {
				continue
			}
			if err := c.checkUnloaded(o, in, c.Known[o.ID][i]); err != nil {
				return err
			}
		}
	}
	return c.checkRenamed(located)
}

// checkRenamed stops the redo of a load if it lists the input of another run under a new name. own has the names of
// the run's own files.
func (c *chooser) checkRenamed(own map[string]bool) error {
	for _, o := range c.Outputs {
		for _, r := range c.readings[o].All {
			if !o.Appends() || r.Use != ledger.Consumed || r.Size == 0 || !c.isOther(o, r) {
				continue
			}
			if moved := c.findMoved(r); len(moved) > 0 && !own[moved[0]] && !c.loaded[moved[0]] {
				return c.wouldDouble(o, r, moved[0])
			}
			isBeside := func(in ledger.Input) bool { return path.Dir(in.Name) == path.Dir(r.Name) }
			if c.hasSuccessor(r) && slices.ContainsFunc(c.Tracked, isBeside) {
				return c.Refuse("run %s has read %s, which was compacted into its input", r.Entry.ID(), r.Name)
			}
		}
	}
	return nil
}

// wouldDouble returns the stop for listed input whose rows an output has from another reading.
func (c *chooser) wouldDouble(o *Output, r *ledger.Reading, input string) error {
	return fault.Stopf("run %s has read %s too, so the redo may double its rows in %v: %s; otherwise give the "+
		"job only the input of run %s", r.Entry.ID(), input, o, newfiles.RereadingAdvice, c.Command.Name)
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

// checkUnloaded stops the redo of a load if an output has the rows of a file from another run.
func (c *chooser) checkUnloaded(o *Output, in ledger.Input, known bool) error {
	for _, r := range c.readings[o].ByName[in.Name] {
		if r.IsRead() && c.isOther(o, r) && r.Size+in.Size > 0 {
			return c.wouldDouble(o, r, in.Name)
		}
	}
	if in.Size == 0 {
		return nil
	}
	return c.checkUnread(o, []ledger.Input{in}, known)
}

func (c *chooser) isOther(o *Output, r *ledger.Reading) bool {
	return !isOwn(o, r) && !o.Replaces() && o.History.SharesPosition(r.Entry, c.Command.Job)
}

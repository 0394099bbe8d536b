package repair

import (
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
			if !o.Appends() || in.Size == 0 {
				continue
			}
			if err := c.checkUnloaded(o, in, c.Known[o.ID][i]); err != nil {
				return err
			}
		}
	}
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

// checkUnloaded stops the redo of a load if an output has the rows of a file from another run.
func (c *chooser) checkUnloaded(o *Output, in ledger.Input, known bool) error {
	for _, r := range c.readings[o].ByName[in.Name] {
		if r.IsRead() && c.isOther(o, r) {
			return fault.Stopf("run %s has read %s too, so the redo may double its rows in %v: %s; otherwise give the "+
				"job only the input of run %s", r.Entry.ID(), in.Name, o, newfiles.RereadingAdvice, c.Command.Name)
		}
	}
	return c.checkUnread(o, []ledger.Input{in}, known)
}

func (c *chooser) isOther(o *Output, r *ledger.Reading) bool {
	return !isOwn(o, r) && !o.Replaces() && o.History.SharesPosition(r.Entry, c.Command.Job)
}

package newfiles

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
)

// checkName stops a job without a position if another one has consumed its files.
func (c *chooser) checkName() error {
	for _, o := range c.Outputs {
		if o.Continues != "" && !c.Adopt {
			return fault.Stopf("input %s %s: %s", o.Shared, consumedByRival(o.Continues, o.Name), rivalAdvice)
		}
	}
	return nil
}

// checkSkippedSources stops a load whose --adopt would skip all files of one source, but not of another. That is how a
// lookup table looks, without which the job would make other rows of the new files.
func (c *chooser) checkSkippedSources() error {
	if !c.Loads || !c.Adopt {
		return nil
	}
	isRead := map[int]bool{} // by source
	for i, in := range c.Recorded {
		if in.Use == ledger.Consumed {
			isRead[c.Files[i].Source] = true
		}
	}
	for _, f := range c.Files {
		if len(isRead) > 0 && !isRead[f.Source] {
			return fault.Stopf("--adopt would skip all files of the source that reads %s: %s; otherwise leave that "+
				"source out of this run", f.Name, RereadingAdvice)
		}
	}
	return nil
}

// checkEvidence stops the job if an output can't tell which files it has.
func (c *chooser) checkEvidence() error {
	isFirstRun := true
	for k := range c.Outputs {
		o := &c.Outputs[k]
		isFirstRun = isFirstRun && !o.Extends && len(o.Loads) == 0
		why := c.whyUnknown(k)
		switch {
		case why == "" || c.Reread || c.Partial && o.Damage == nil:
		case c.Adopt:
			c.adoptsAll = true
		default:
			return fault.Stopf("the job can't tell which files are new for %s, because %s. If it has none of the rows of "+
				"%s, run the job once with --reread; if it has all of them, run it once with --adopt, after which these "+
				"files are never read, so first move away any unread ones; otherwise %s",
				o.Name, why, c.unconsumed(k), c.startOver())
		}
	}
	// The user may know that another program has written the rows of the present files.
	c.adoptsAll = c.adoptsAll || c.Adopt && isFirstRun && !c.Loads
	return nil
}

// whyUnknown says why an output may have the rows of any file. It is empty if its ledger can be trusted.
func (c *chooser) whyUnknown(output int) string {
	o := &c.Outputs[output]
	switch {
	case o.Damage != nil:
		return o.Damage.Error()
	case o.Lost:
		return "it has lost its list of consumed files"
	case o.Unrecorded && !o.Upserts:
		return "it has rows but no list of consumed files"
	case o.Appended:
		return "a job has added rows to it without recording its input"
	}
	if o.Unsampled.Count == 0 && len(o.Unconsumed) == 0 {
		return ""
	}
	missing, listed := o.Unsampled.Count, map[string]bool{}
	for _, f := range c.Files {
		listed[f.Name] = true
		e := f.Evidence[output]
		if e.Same && o.Unsampled.Has(f.Name) || e.Was != "" && o.Unsampled.Has(e.Was) {
			missing--
		}
	}
	isListed := func(name string) bool { return listed[name] || c.Lookups[name] }
	switch gone := slices.DeleteFunc(slices.Clone(o.Unconsumed), isListed); {
	case missing > 0:
		return "it has consumed files without recording their content, and the job does not find them all"
	case len(gone) > 0:
		return "they may be copies of " + names(gone, namesInErrors) + ", which an earlier run has loaded without " +
			"recording their content"
	}
	return ""
}

// unconsumed names the listed files that an output's position lacks.
func (c *chooser) unconsumed(output int) string {
	var files []string
	for _, f := range c.Files {
		if !f.Evidence[output].Consumed {
			files = append(files, f.Name)
		}
	}
	return cmp.Or(names(files, namesInErrors), "the files that arrive next")
}

// checkStale stops the job if the outputs have rows from parts that the job upstream has since replaced.
func (c *chooser) checkStale() error {
	if len(c.Stale) == 0 {
		return nil
	}
	var readers []ledger.Run
	for _, s := range c.Stale {
		readers = append(readers, s.Readers...)
	}
	var what, advice string
	if i := slices.IndexFunc(c.Stale, func(s *ledger.Stale) bool { return s.Redo == nil }); i >= 0 {
		what = fmt.Sprintf("the outputs have rows from parts of %s, which has been replaced, rebuilt or restored since",
			c.Stale[i].Upstream)
		advice = c.startOver()
	} else {
		first := c.Stale[0]
		what = fmt.Sprintf("the outputs have rows from parts of %s that a %s has replaced (%v)",
			first.Upstream, cmp.Or(first.Redo.Repair, "later run"), first.Redo.Run)
		advice = RedoAdvice(readers)
	}
	if slices.ContainsFunc(c.Stale, func(s *ledger.Stale) bool { return s.Divided }) {
		advice = c.startOver()
	}
	switch {
	case c.Adopt:
		c.Warnings = append(c.Warnings, what+": --adopt keeps these rows, and skips the new parts")
	case c.Reread:
		c.Warnings = append(c.Warnings, what+": --reread keeps these rows, and also reads the new parts")
	case c.Loads:
		return fault.Stopf("%s: if each run is meant to read it, add engine.AllowRereading(DATASET) to the job; "+
			"otherwise %s", what, advice)
	default:
		return fault.Stopf("%s: %s; or run the job once with --adopt, which keeps the outdated rows and skips the new "+
			"parts; or once with --reread, if these have only new rows", what, advice)
	}
	return nil
}

// undoneFiles has the names and the heads of the files whose rows a restore has removed.
type undoneFiles map[string]bool

func undoneFilesOf(outputs []Output) undoneFiles {
	undone := undoneFiles{}
	for _, o := range outputs {
		for _, e := range o.Restored {
			for _, in := range e.Inputs {
				undone.add(in)
			}
		}
	}
	return undone
}

func (u undoneFiles) add(in ledger.Input) {
	u[in.Name] = true
	u[in.Head] = in.Head != ""
}

func (u undoneFiles) has(in ledger.Input) bool { return u[in.Name] || u[in.Head] }

// checkRestored stops an incremental job if a restore has removed rows whose files it does not find.
func (c *chooser) checkRestored() error {
	if len(c.undone) == 0 || c.Loads {
		return nil
	}
	for _, o := range c.Outputs {
		missing, runs := c.missingAfterRestore(o)
		if len(missing) > 0 && !c.Adopt {
			return fault.Stopf("a restore of %s has removed the rows of %s, which the job does not find: put these "+
				"files back; or %s; or run the job once with --adopt, which gives up their rows",
				o.Name, names(missing, namesInErrors), RedoAdvice(runs))
		}
		c.adopted = append(c.adopted, missing...)
	}
	return nil
}

// missingAfterRestore returns the files whose rows a restore has removed, and that are neither listed nor moved.
func (c *chooser) missingAfterRestore(o Output) (missing []string, runs []ledger.Run) {
	hasRows := func(in ledger.Input) bool { return in.Use == ledger.Consumed && in.Size > 0 }
	wanted := map[string]bool{} // by name
	for _, e := range o.Restored {
		for _, in := range e.Inputs {
			wanted[in.Name] = wanted[in.Name] || hasRows(in)
		}
	}
	others := map[string][]File{} // the other listed files, by version
	for _, f := range c.Files {
		if !wanted[f.Name] {
			others[f.Version] = append(others[f.Version], f)
		}
		delete(wanted, f.Name)
	}
	for _, e := range slices.Backward(o.Restored) {
		for _, in := range e.Inputs {
			if !wanted[in.Name] || !hasRows(in) {
				continue
			}
			if i := slices.IndexFunc(others[in.Version], func(f File) bool { return f.IsMoveOf(in) }); i >= 0 {
				others[in.Version] = slices.Delete(others[in.Version], i, i+1)
				delete(wanted, in.Name)
				continue
			}
			missing, runs = append(missing, in.Name), append(runs, e.Run)
		}
	}
	return missing, runs
}

package repair

import (
	"path"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// stamp is what a file keeps when it is moved.
type stamp struct {
	version string
	size    int64
}

func stampOf(in ledger.Input) stamp { return stamp{in.Version, in.Size} }

// locate returns the present name of a file, or nothing. Of several copies, it returns the same one for all outputs.
func (c *chooser) locate(r *ledger.Reading) (string, error) {
	var names []string
	changed := false
	for _, was := range r.Names {
		if is, ok := c.listed[was.Name]; ok {
			names = append(names, is.Name)
			isCorrected := was.Head != "" && r.Head != "" && was.Head != r.Head && was.Name == r.Name // and adopted
			changed = changed || isCorrected || was.Version != "" && stampOf(is) != stampOf(was)
		}
	}
	if changed || len(names) == 0 {
		names = append(names, c.findMoved(r)...)
	}
	switch {
	case len(names) == 0:
		return "", nil
	case changed && len(names) > 1:
		return "", fault.Stopf("%s and %s are versions of one input, so nothing has changed: move the outdated one out of the "+
			"job's input", names[0], names[1])
	case changed:
		c.changed = append(c.changed, names[0])
	}
	return names[max(slices.IndexFunc(names, c.isChosen), 0)], nil
}

func (c *chooser) isChosen(name string) bool {
	_, chosen := c.Recorded[name]
	return chosen
}

// findMoved returns the name of a file that was moved since the last run, if any. If the run took no fingerprint, the
// base name takes its place.
func (c *chooser) findMoved(r *ledger.Reading) []string {
	for _, was := range r.Names {
		for _, name := range c.byStamp[stampOf(was)] {
			isUnknown := func(o *Output) bool { return len(c.readings[o].ByName[name]) == 0 }
			isAlias := func(in ledger.Input) bool { return in.Name == name }
			isNew := slices.ContainsFunc(c.Outputs, isUnknown) && !slices.ContainsFunc(r.Names, isAlias)
			hasBase := was.Head == "" && was.OnDisk() && path.Base(name) == path.Base(was.Name)
			if isNew && (hasBase || c.listed[name].IsMoveOf(was)) {
				return []string{name}
			}
		}
	}
	return nil
}

// needsNoFile reports whether an input that is not among the sought files was empty, or is now a table or a lookup table.
func (c *chooser) needsNoFile(r *ledger.Reading) bool {
	isEmptyFile := r.Size == 0 && r.Use == ledger.Consumed
	return isEmptyFile || r.Use == ledger.Loaded && c.loaded[r.Name]
}

// hasSuccessor reports whether a vanished file was a part of an output, and the job lists the parts that stand for it.
func (c *chooser) hasSuccessor(r *ledger.Reading) bool {
	for _, u := range c.Upstreams {
		for _, in := range r.Names {
			if u.HasRowsOf(in.Name) && c.listsBeside(u, in.Name) {
				return true
			}
		}
	}
	return false
}

// listsBeside is covers for all present parts of an output.
func (c *chooser) listsBeside(u *ledger.Upstream, part string) bool {
	dir := path.Dir(part)
	if _, known := c.covered[dir]; !known {
		c.covered[dir] = c.covers(u, part, u.Entries...)
	}
	return c.covered[dir]
}

// covers reports whether the job reads the directory of a vanished part, judging by the present parts of some entries.
// With another night's arguments, it may read only other partitions of the output.
func (c *chooser) covers(u *ledger.Upstream, part string, entries ...*ledger.Entry) bool {
	listsAll, listsNeighbour := true, false
	for _, e := range entries {
		fate, _ := u.Fate(e)
		for i := 0; fate == ledger.Live && i < len(e.Files); i++ {
			name := u.Name + e.Files[i].Name
			_, listed := c.listed[name]
			missed := !listed && e.Files[i].Rows > 0 && u.HasPart(name)
			beside := path.Dir(name) == path.Dir(part)
			if missed && beside {
				return false
			}
			listsAll, listsNeighbour = listsAll && !missed, listsNeighbour || listed && beside
		}
	}
	isAbove := func(root plan.Root) bool { return strings.HasPrefix(part, root.Path) }
	return listsAll || listsNeighbour || slices.ContainsFunc(c.Roots, isAbove)
}

// checkGone stops the repair if it lacks some of its inputs.
func (c *chooser) checkGone() error {
	var gone, taken []string
	for _, r := range c.gone {
		switch {
		case c.hasSuccessor(r):
			return c.Refuse("its input %s has been compacted or rebuilt since", r.Name)
		case len(r.Names) == 0:
			taken = append(taken, r.Name)
		default:
			gone = append(gone, r.Name)
		}
	}
	switch {
	case len(gone) > 0:
		why := "an input is gone, or the job's arguments no longer lead to it (" + some(append(gone, taken...)) + ")"
		c.Loses(why, "put it back")
	case len(taken) > 0:
		why := "an input is gone, because a later run has read another version of it (" + some(taken) + ")"
		c.Loses(why, NewOutputs)
	}
	return nil
}

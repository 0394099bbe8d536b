package repair

import (
	"path"
	"slices"

	"fletch/internal/base/files/ledger"
)

// chooseConsumed chooses the files that a run has read for any output, for a job with a position.
func (c *chooser) chooseConsumed() error {
	aliases := map[string][]ledger.Input{} // of the chosen files
	for _, o := range c.Outputs {
		if err := c.Damage[o.ID]; err != nil {
			return c.Refuse("%v: %w", o, err)
		}
		for _, r := range c.ownReadings(o) {
			name, err := c.locate(r)
			if err != nil {
				return err
			}
			names := []string{name}
			if name == "" {
				if names, err = c.replacements(o, r); err != nil {
					return err
				}
			}
			for _, name := range names {
				c.Recorded[name], aliases[name] = ledger.Input{}, append(aliases[name], r.Names...)
			}
			if name != "" && name != r.Names[0].Name {
				c.Recorded[name] = ledger.Input{Was: r.Names[0].Name}
			}
		}
	}
	for i, in := range c.Tracked {
		for k := 0; aliases[in.Name] != nil && k < len(c.Outputs); k++ {
			o := c.Outputs[k]
			if err := c.checkUnread(o, append(aliases[in.Name], in), c.Known[o.ID][i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// replacements returns the parts with which a redo or a load upstream has replaced a vanished file.
func (c *chooser) replacements(o *Output, r *ledger.Reading) ([]string, error) {
	for _, u := range c.Upstreams {
		for _, in := range r.Names {
			e := u.Replacement(in.Name)
			seen := replacement{o, e, path.Dir(in.Name)}
			if c.replaced[seen] {
				return nil, nil
			}
			if !u.IsRevision(e) || !c.covers(u, in.Name, e) {
				continue
			}
			c.replaced[seen] = true
			return c.newParts(o, u, e, seen.dir)
		}
	}
	if !c.needsNoFile(r) {
		c.gone = append(c.gone, r)
	}
	return nil, nil
}

// replacement stands for all vanished parts in a directory that one redo has replaced.
type replacement struct {
	reader *Output
	redo   *ledger.Entry
	dir    string
}

// newParts returns the listed parts of a revision upstream that no run has read, and that stand for the vanished ones
// in a directory. They can't be divided among several runs.
func (c *chooser) newParts(o *Output, u *ledger.Upstream, redo *ledger.Entry, dir string) ([]string, error) {
	parts := slices.DeleteFunc(u.Parts(redo), func(name string) bool {
		_, listed := c.listed[name]
		isOtherPartition := redo.ReplacesPartitions() && path.Dir(name) != dir
		return !listed || isOtherPartition || slices.ContainsFunc(c.readings[o].ByName[name], (*ledger.Reading).IsRead)
	})
	isReplaced := func(in ledger.Input) bool {
		isBeside := func(part string) bool { return path.Dir(part) == path.Dir(in.Name) }
		return u.Replacement(in.Name) == redo && slices.ContainsFunc(parts, isBeside)
	}
	for _, r := range c.readings[o].All {
		if r.IsRead() && c.isOther(o, r) && slices.ContainsFunc(r.Names, isReplaced) {
			return nil, c.Refuse("run %s has also read what %v has since replaced", r.Entry.ID(), redo.Run)
		}
	}
	return parts, nil
}

// checkUnread returns an error if an output has a file's rows only from another run. names has its present name last.
// known says that the output's position has that name.
func (c *chooser) checkUnread(o *Output, names []ledger.Input, known bool) error {
	var readings []*ledger.Reading
	for _, in := range names {
		readings = append(readings, c.readings[o].ByName[in.Name]...)
	}
	if slices.ContainsFunc(readings, func(r *ledger.Reading) bool { return isOwn(o, r) }) {
		return nil
	}
	name := names[len(names)-1].Name
	for _, r := range readings {
		switch {
		case r.Use == ledger.Skipped:
		case r.IsRead():
			return c.Refuse("%v has the rows of %s from run %s: redo that run for this output alone, and this run "+
				"for the others", o, name, r.Entry.ID())
		default:
			return c.Refuse("%v has adopted %s, and may have its rows from elsewhere", o, name)
		}
	}
	if known && len(readings) == 0 {
		return c.Refuse("%v has consumed %s in an unknown run", o, name)
	}
	return nil
}

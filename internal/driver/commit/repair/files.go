package repair

import (
	"cmp"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// Listing is all that a job's sources have now.
type Listing struct {
	// Tracked has the files of the tracked sources. Known says which of their names an output has consumed, and Damage
	// why it can't say that. Both are by sink.
	Tracked []ledger.Input
	Known   map[int][]bool
	Damage  map[int]error
	Roots   []plan.Root
	// Loaded has the inputs of the other sources, including all tables and connectors.
	Loaded []ledger.Input
	// Upstreams has the outputs that Target.Inputs may have been parts of.
	Upstreams []*ledger.Upstream
}

// PartsOf returns the names of the listed files that are in another job's output.
func (l *Listing) PartsOf(u *ledger.Upstream) (names []string) {
	for _, in := range slices.Concat(l.Tracked, l.Loaded) {
		if u.Contains(in.Name) {
			names = append(names, in.Name)
		}
	}
	return names
}

// Choice is what a repair reads of its listing.
type Choice struct {
	// Recorded has the tracked files that it reads or adopts, by name. Only their Use and Was are set.
	Recorded map[string]ledger.Input
}

// Inputs returns the names that the files behind the replaced rows have had.
func (t *Target) Inputs() (names []string) {
	c := t.newChooser(Listing{})
	for _, o := range t.Outputs {
		for _, r := range c.ownReadings(o) {
			for _, in := range r.Names {
				names = append(names, in.Name)
			}
		}
	}
	return names
}

// chooser holds the state of one call of Choose.
type chooser struct {
	*Target
	Listing
	Choice
	readings map[*Output]*ledger.Readings

	// listed has the files among which the run's inputs are sought, by name. loaded has Listing.Loaded.
	listed   map[string]ledger.Input
	loaded   map[string]bool
	byStamp  map[stamp][]string
	covered  map[string]bool // by directory: see hasSuccessor
	replaced map[replacement]bool

	gone    []*ledger.Reading
	changed []string
}

// Choose returns what the repair reads, or an error if an input is gone, or other runs have its rows.
func (t *Target) Choose(l Listing) (Choice, error) {
	c := t.newChooser(l)
	choose := c.chooseLoaded
	if t.rebuilds() {
		choose = c.chooseAll
	} else if t.Graph.OnlyNew() {
		choose = c.chooseConsumed
	}
	err := choose()
	if err == nil {
		err = c.checkGone()
	}
	if len(t.stops) > 0 {
		err = newfiles.Stop(append(t.stops, err)...)
	}
	if err != nil {
		return Choice{}, err
	}
	if len(c.Recorded) > 0 {
		isCopy := func(name string) bool { return c.Recorded[name].Use == ledger.Adopted }
		read := slices.DeleteFunc(slices.Collect(maps.Keys(c.Recorded)), isCopy)
		c.note("the %s reads %s: %s", t.Graph.Repair(), units.Plural(len(read), "file"), some(read))
	}
	if len(c.changed) > 0 {
		c.note("changed since it was read: %s", some(c.changed))
	}
	return c.Choice, nil
}

func (t *Target) newChooser(l Listing) *chooser {
	c := &chooser{
		Target:   t,
		Listing:  l,
		Recorded: map[string]ledger.Input{},
		readings: map[*Output]*ledger.Readings{},
		listed:   map[string]ledger.Input{},
		loaded:   map[string]bool{},
		byStamp:  map[stamp][]string{},
		covered:  map[string]bool{},
		replaced: map[replacement]bool{},
	}
	for _, o := range t.Outputs {
		c.readings[o] = o.History.Readings(t.Command.Job)
	}
	sought := l.Tracked
	if !t.Graph.OnlyNew() {
		sought = slices.Concat(l.Tracked, l.Loaded)
	}
	for _, in := range sought {
		c.listed[in.Name] = in
		c.byStamp[stampOf(in)] = append(c.byStamp[stampOf(in)], in.Name)
	}
	for _, in := range l.Loaded {
		c.loaded[in.Name] = true
	}
	return c
}

// ownReadings returns the files of the rows that the repair replaces in an output. If no output has the run, these are
// the files that it had before a restore.
func (c *chooser) ownReadings(o *Output) (own []*ledger.Reading) {
	for _, r := range c.readings[o].All {
		if c.rebuilds() || isOwn(o, r) {
			own = append(own, r)
		}
	}
	if !c.isUndone() {
		return own
	}
	e := c.origins[0]
	for _, in := range e.Inputs {
		if in.Use == ledger.Consumed || e.IsUntracked() {
			own = append(own, &ledger.Reading{Input: in, Entry: e, Names: []ledger.Input{in}})
		}
	}
	return own
}

// isUndone reports whether it is the redo of a run that no output has.
func (t *Target) isUndone() bool {
	return !t.rebuilds() && !slices.ContainsFunc(t.Outputs, func(o *Output) bool { return len(o.Redone) > 0 })
}

func isOwn(o *Output, r *ledger.Reading) bool {
	return r.IsRead() && slices.Contains(o.Redone, r.Entry)
}

// namedFiles is how many files a message names.
const namedFiles = 5

func some(names []string) string {
	return units.List(slices.Compact(slices.Sorted(slices.Values(names))), namedFiles)
}

// CheckNew stops a repair that would read a file for the first time although it repeats another one. files has the
// evidence of the tracked sinks about the chosen files. A rebuild keeps no rows, so only the files that it reads count.
func (t *Target) CheckNew(files []newfiles.File, tracked []*plan.Node, chosen Choice) error {
	replaced := map[string]bool{} // the files whose rows the repair removes
	for _, name := range t.Inputs() {
		replaced[name] = true
	}
	for _, f := range files {
		if err := t.checkReadElsewhere(f, tracked); err != nil {
			return err
		}
		in := chosen.Recorded[f.Name]
		isMovedOrSkipped := in.Use != ledger.Consumed || in.Was != ""
		if f.MayRepeat || isMovedOrSkipped {
			continue
		}
		original := f.Repeats
		for _, e := range f.Evidence {
			original = cmp.Or(original, e.Repeats)
		}
		_, isRead := chosen.Recorded[original]
		keepsOriginal := original != "" && (isRead || !replaced[original])
		if original != f.Name && (isRead && t.rebuilds() || keepsOriginal && !t.Graph.OnlyNew()) {
			return fault.Stopf("input %s begins with the content of %s, so the %s may double its rows: move it out of "+
				"the job's input; if equal files are usual, add engine.AllowEqualFiles(DATASET) to the job",
				f.Name, original, t.Graph.Repair())
		}
	}
	return nil
}

// checkReadElsewhere stops a repair whose rows may also come from another file: a copy, or what another run has read for an
// output that lacks the redone one. A plain load was never compared with the positions of other jobs, so its redo is.
func (t *Target) checkReadElsewhere(f newfiles.File, tracked []*plan.Node) error {
	for k, e := range f.Evidence {
		original := e.Was
		if !f.MayRepeat {
			original = cmp.Or(original, e.Repeats)
		}
		switch {
		case e.Copied != "":
			why, advice := newfiles.CopiedRows(e.Copied)
			return fault.Stopf("input %s %s: %s", f.Name, why, advice)
		case original != "" && !t.rebuilds() && len(t.Commits(tracked[k].ID)) == 0:
			return t.Refuse("an output has the rows of %s from %s", f.Name, original)
		case t.rebuilds():
		case e.Rival != "" && t.origins[0].IsUntracked():
			return t.Refuse("job %s has consumed %s for the same output", e.Rival, f.Name)
		case e.Changed && e.Load != nil && !t.origins[0].IsUntracked():
			return t.Refuse("%s has changed, and was also part of a full load by %v", f.Name, e.Load.Run)
		}
	}
	return nil
}

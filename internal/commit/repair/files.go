package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/internal/commit/ledger"
	"fletch/internal/units"
)

// Listing is all that a job's sources have now.
type Listing struct {
	// Followed has the files of the sources of new files. Known says which of their names an output has consumed, and
	// Damage why it can't say that. Both are by sink.
	Followed []ledger.Input
	Known    map[int][]bool
	Damage   map[int]error
	// Loaded has the files of each other source, and Tables the names of all tables and connectors.
	Loaded [][]ledger.Input
	Tables []string
	// Upstreams has the outputs that Target.Inputs may have been parts of.
	Upstreams []*ledger.Upstream
}

// Choice is what a repair reads of its listing.
type Choice struct {
	// Recorded has the Use and the Was of the followed files that its entries record, by name.
	Recorded map[string]ledger.Input
	// Omitted has the names of the loaded files that it leaves out.
	Omitted         map[string]bool
	Warnings, Notes []string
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

	// listed has the files among which the run's inputs are sought, by name. loaded has all other inputs.
	listed        map[string]ledger.Input
	loaded        map[string]bool
	byStamp       map[stamp][]string
	listedOutputs map[*ledger.Upstream]bool // see lists

	gone, changed []string
}

// stamp is what a file keeps when it is moved on a disk.
type stamp struct {
	stem, version string
	size          int64
}

func stampOf(in ledger.Input) stamp { return stamp{in.Stem(), in.Version, in.Size} }

// Choose returns what the repair reads, or an error if an input is gone, or other runs have its rows.
func (t *Target) Choose(l Listing) (Choice, error) {
	c := t.newChooser(l)
	choose := c.chooseLoaded
	if t.rebuilds() {
		choose = c.chooseAll
	} else if t.Graph.OnlyNew() {
		choose = c.chooseConsumed
	}
	if err := choose(); err != nil {
		return Choice{}, err
	}
	if len(c.gone) > 0 {
		return Choice{}, t.Refuse("an input is gone, or the job's arguments no longer lead to it (%s): put it back", some(c.gone))
	}
	if len(c.Recorded) > 0 {
		read := slices.Collect(maps.Keys(c.Recorded))
		c.say("the %s reads %s: %s", t.Graph.Repair(), units.Plural(len(read), "file"), some(read))
	}
	if len(c.changed) > 0 {
		c.say("changed since it was read: %s", some(c.changed))
	}
	return c.Choice, nil
}

func (t *Target) newChooser(l Listing) *chooser {
	c := &chooser{
		Target:        t,
		Listing:       l,
		Choice:        Choice{Recorded: map[string]ledger.Input{}, Omitted: map[string]bool{}},
		readings:      map[*Output]*ledger.Readings{},
		listed:        map[string]ledger.Input{},
		loaded:        map[string]bool{},
		byStamp:       map[stamp][]string{},
		listedOutputs: map[*ledger.Upstream]bool{},
	}
	for _, o := range t.Outputs {
		c.readings[o] = o.History.Readings(t.Command.Job)
	}
	sought, others := l.Followed, slices.Concat(l.Loaded...)
	if !t.Graph.OnlyNew() {
		sought, others = others, nil
	}
	for _, in := range sought {
		c.listed[in.Name], c.byStamp[stampOf(in)] = in, append(c.byStamp[stampOf(in)], in.Name)
	}
	for _, in := range others {
		c.loaded[in.Name] = true
	}
	for _, name := range l.Tables {
		c.loaded[name] = true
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
	if c.rebuilds() || slices.ContainsFunc(c.Outputs, func(o *Output) bool { return len(o.Redone) > 0 }) {
		return own
	}
	e := c.origins[0]
	for _, in := range e.Inputs {
		if in.Use == ledger.Consumed || e.Kind == ledger.Full {
			own = append(own, &ledger.Reading{Input: in, Entry: e, Names: []ledger.Input{in}})
		}
	}
	return own
}

func isOwn(o *Output, r *ledger.Reading) bool {
	return r.IsRead() && slices.Contains(o.Redone, r.Entry)
}

// locate returns the present name of a file, or nothing. Of several copies, it returns the same one for all outputs.
func (c *chooser) locate(r *ledger.Reading) (string, error) {
	var names []string
	changed := false
	for _, was := range r.Names {
		if is, ok := c.listed[was.Name]; ok {
			names, changed = append(names, is.Name), changed || stampOf(is) != stampOf(was)
		}
	}
	if moved := c.findMoved(r); moved != "" && (changed || len(names) == 0) {
		names = append(names, moved)
	}
	switch {
	case len(names) == 0:
		return "", nil
	case changed && len(names) > 1:
		return "", stop("%s and %s are versions of one input, so nothing has changed: move the outdated one out of the "+
			"job's input", names[0], names[1])
	case changed:
		c.changed = append(c.changed, names[0])
	}
	isChosen := func(name string) bool { _, chosen := c.Recorded[name]; return chosen }
	return names[max(slices.IndexFunc(names, isChosen), 0)], nil
}

// findMoved returns the name of a file that has moved since the last run, if any.
func (c *chooser) findMoved(r *ledger.Reading) string {
	for _, was := range r.Names {
		for _, name := range c.byStamp[stampOf(was)] {
			isUnknown := func(o *Output) bool { return len(c.readings[o].ByName[name]) == 0 }
			isAlias := func(in ledger.Input) bool { return in.Name == name }
			if !ledger.OfOtherDates(name, was.Name) && !slices.ContainsFunc(r.Names, isAlias) &&
				slices.ContainsFunc(c.Outputs, isUnknown) {
				return name
			}
		}
	}
	return ""
}

// isLoaded reports whether an input of a full load is now a table, or a lookup table of an incremental job.
func (c *chooser) isLoaded(r *ledger.Reading) bool { return r.Use == ledger.Loaded && c.loaded[r.Name] }

// hasSuccessor reports whether a vanished file was a part of an output whose other parts stand for it.
func (c *chooser) hasSuccessor(r *ledger.Reading) bool {
	return slices.ContainsFunc(c.Upstreams, func(u *ledger.Upstream) bool {
		return slices.ContainsFunc(r.Names, func(in ledger.Input) bool { return u.HasRowsOf(in.Name) }) && c.lists(u)
	})
}

// lists reports whether the job's sources have an output's parts, if there are any.
func (c *chooser) lists(u *ledger.Upstream) bool {
	if known, ok := c.listedOutputs[u]; ok {
		return known
	}
	found := !slices.ContainsFunc(u.Entries, func(e *ledger.Entry) bool { return u.Has(e) && e.Rows > 0 })
	for name := range c.listed {
		if found = found || u.Contains(name); found {
			break
		}
	}
	c.listedOutputs[u] = found
	return found
}

func (c *chooser) say(format string, args ...any) {
	c.Choice.Notes = append(c.Choice.Notes, fmt.Sprintf(format, args...))
}

// namedFiles is how many files a message names.
const namedFiles = 5

func some(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if more := len(names) - namedFiles; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:namedFiles], ", "), more)
	}
	return strings.Join(names, ", ")
}

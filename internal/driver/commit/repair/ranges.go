package repair

import (
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Range is what a redo reads of a table or a connector with a position.
type Range struct {
	plan.Advance
	// Stays has the sinks whose position is already past it.
	Stays map[int]bool
}

// Range returns what the run has read of a source. keys has the name of the source's position, by sink.
func (t *Target) Range(source string, keys map[int]string) (Range, error) {
	read, known := t.origins[0].Range(source)
	r := Range{Advance: read, Stays: map[int]bool{}}
	for _, e := range t.origins {
		if other, _ := e.Range(source); other != read {
			return r, t.Refuse("it has read different rows of %s for its outputs", source)
		}
	}
	if !known { // the source is newer than the run
		first := t.Outputs[0]
		r.From, r.To = first.View.Positions[keys[first.ID]], first.View.Positions[keys[first.ID]]
	}
	if r.To == "" && (!known || t.origins[0].Kind == ledger.Full) {
		return r, t.Refuse("it has no position in %s", source)
	}
	for _, o := range t.Outputs {
		at := o.View.Positions[keys[o.ID]]
		skipsIt := func(e *ledger.Entry) bool {
			fate, _ := o.History.Fate(e)
			return fate != ledger.Undone && skips(e, keys[o.ID], read)
		}
		switch {
		case at == r.From && known:
		case len(o.Redone) > 0, r.From == r.To, slices.ContainsFunc(o.History.Entries, skipsIt):
			r.Stays[o.ID] = true
		default:
			return r, t.Refuse("it has read %s after %.100q, but %v is at %.100q: if that output lacks earlier runs, "+
				"redo these first", source, r.From, o, at)
		}
	}
	return r, nil
}

// skips reports whether an entry has moved a position past a range without reading it, as after --adopt.
func skips(e *ledger.Entry, key string, gap plan.Advance) bool {
	read, known := e.Range(gap.Source)
	return known && slices.ContainsFunc(e.Advances, func(a plan.Advance) bool {
		return a.Source == key && a.From != read.From && (a.From == gap.From || read.From == gap.To)
	})
}

// CheckSources returns an error if the run has read a table or a connector that is not among the job's sources.
func (t *Target) CheckSources(sources []string) error {
	for _, e := range t.origins {
		for _, r := range e.Ranges {
			if r.From != r.To && !slices.Contains(sources, r.Source) {
				return t.Refuse("it has read %s, which the job no longer reads", r.Source)
			}
		}
	}
	return nil
}

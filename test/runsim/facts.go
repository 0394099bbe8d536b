package runsim

import (
	"cmp"
	"slices"

	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// result is the outcome of a history.
type result struct {
	violation *oracle.Violation // the first one; nil if there is none
	// facts are words for what has happened. They justify stops, and identify known failures:
	//
	//   - the verbs and options of the events that had an effect, and the faults that have hit;
	//   - the remedies that were followed, and the derived facts below;
	//   - the kind of the violation, and in-KIND for its output;
	//   - row-VERB and output-VERB for the events that have touched its row or its output.
	facts            []string
	skipped          script.Script // the events without effect
	tries, faultsHit int
}

// Derived facts.
const (
	// overtaken: a later night's run has started while a try had not yet computed a row.
	overtaken = "overtaken"
	// lateRetry: a try has started after one of a later night's run.
	lateRetry = "late-retry"
	// strayPart: at the violation, a directory has a part that is not committed.
	strayPart = "stray-part"
)

// happened reports whether any of some words is among the facts.
func (r *result) happened(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(r.facts, word) })
}

// record adds the facts of an event that is about to be played.
func (w *world) record(e script.Event) {
	w.present, w.factsBefore = e, len(w.facts)
	w.facts = append(w.facts, slices.DeleteFunc(e.Words(), isFault)...)
}

// skip takes them back, because the event has no effect.
func (w *world) skip() {
	w.facts, w.skipped = w.facts[:w.factsBefore], append(w.skipped, w.present)
}

func (w *world) touchRows(rows []oracle.Row) {
	for _, r := range rows {
		w.rowFacts[r.ID] = append(w.rowFacts[r.ID], "row-"+w.present.Verb())
	}
}

func (w *world) touchOutput(o *output) { o.facts = append(o.facts, "output-"+w.present.Verb()) }

// noteOrder derives facts from the night of a try of the main job that is about to start.
func (w *world) noteOrder(night int64) {
	for _, p := range w.processes {
		switch {
		case p.command.job != mainJob:
		case p.command.night > night:
			w.facts = append(w.facts, lateRetry)
		case p.command.night < night && p.self.Alive() && !p.computed:
			w.facts = append(w.facts, overtaken)
		}
	}
}

// conclude adds the facts of the violation, if there is one.
func (w *world) conclude() result {
	w.violation = cmp.Or(w.violation, w.omission)
	if v := w.violation; v != nil {
		w.facts = slices.Concat(w.facts, []string{string(v.Kind)}, w.rowFacts[v.Record])
		for _, o := range w.outputs {
			if d, ok := o.directory(); ok && len(d.Strays()) > 0 {
				w.facts = append(w.facts, strayPart)
			}
			if o.URL() == v.Place {
				w.facts = slices.Concat(w.facts, []string{"in-" + o.kind}, o.facts)
			}
		}
	}
	return w.result
}

package runsim

import (
	"slices"

	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// result is the outcome of a history.
type result struct {
	violation *oracle.Violation // the first one; nil if there is none
	facts     []string          // the words of the events that had an effect
	unusual   []string          // the facts after which a command may stop
	remedied  []string          // for each stop that the user has got past, the last remedy
	skipped   script.Script     // the events without effect

	tries, faultsHit int
}

// happened reports whether any of some words is among the facts.
func (r *result) happened(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(r.facts, word) })
}

// onlyUnusual reports whether all unusual facts are among some words.
func (r *result) onlyUnusual(words ...string) bool {
	return !slices.ContainsFunc(r.unusual, func(fact string) bool { return !slices.Contains(words, fact) })
}

// record adds the facts of an event that is about to be played.
func (w *world) record(e script.Event) {
	w.present, w.factsBefore = e, len(w.facts)
	w.facts = append(w.facts, e.Words()...)
	for _, word := range e.Words() {
		w.unusualIf(isUnusual(word), word)
	}
	w.unusualIf(!verbs[e.Verb()].ordinary && !w.isRunByHand(e), e.Verb())
}

// isRunByHand reports whether an event only does what each night's run does. With checkpoints, it stops at the
// unfinished commit of a named run.
func (w *world) isRunByHand(e script.Event) bool {
	mayStop := has("state-dir", "checkpoint")(w.setup) && w.isUnfinished(mainJob)
	return e.Verb() == refresh && w.setup.Has("replace") && !mayStop
}

// skip takes them back, because the event has no effect.
func (w *world) skip() {
	w.facts, w.skipped = w.facts[:w.factsBefore], append(w.skipped, w.present)
}

// unusualIf permits stops from now on, if a condition holds.
func (w *world) unusualIf(holds bool, fact string) {
	if holds {
		w.unusual = append(w.unusual, fact)
		w.model.Unusual()
	}
}

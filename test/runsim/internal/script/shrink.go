package script

import "slices"

// Shrink removes events and options from a failing script, until it would pass without any one of the rest. It keeps
// the first event, and the verbs of the others.
func Shrink(s Script, fails func(Script) bool) Script {
	for {
		before := len(s.Words())
		s = minimize(s, fails)
		for i := range s {
			with := func(e Event) Script { return slices.Concat(s[:i], Script{e}, s[i+1:]) }
			s = with(minimize(s[i], func(e Event) bool { return fails(with(e)) }))
		}
		if len(s.Words()) == before {
			return s
		}
	}
}

// minimize removes ever shorter ranges of the items after the first.
func minimize[S ~[]E, E any](items S, fails func(S) bool) S {
	for n := len(items) / 2; n > 0; n /= 2 {
		for end := len(items); end > n; end -= n {
			if shorter := slices.Concat(items[:end-n], items[end:]); fails(shorter) {
				items = shorter
			}
		}
	}
	return items
}

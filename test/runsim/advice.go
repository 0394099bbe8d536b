package runsim

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

// remedy is a piece of advice in an error message.
type remedy struct {
	name   string
	phrase *regexp.Regexp
	// reasons are the events that justify a stop with this advice. nil: a fault is reason enough.
	reasons []string
	// plan returns what the user does, or nil if the advice is impossible or its condition does not hold.
	plan func(*stop) func()
}

// stop is an error that the user acts on.
type stop struct {
	*world
	message string
	match   []string    // of the remedy's phrase
	next    *invocation // the next try of the stopped command
	settled bool        // the remedy has succeeded, so the message must not come again
}

// insist requires that a command succeeds if its user follows its advice, the preferred one whenever that is offered.
func (w *world) insist(in invocation, preferred string) {
	first := max(slices.Index(remedyNames(), preferred), 0)
	order := slices.Concat(remedies[first:], remedies[:first])
	if err := w.pursue(in, order); err != nil {
		w.report(&oracle.Violation{Kind: oracle.Stuck, Detail: err.Error()})
	}
}

// maxIdleTries is how often the user repeats a command that gives no new advice, and maxTries how often in all.
const maxIdleTries, maxTries = 3, 20

// pursue tries a command without faults until it succeeds or refuses. After an error, the user waits for the other
// jobs if there are any, and otherwise follows the first remedy on offer that was not yet tried for that message.
func (w *world) pursue(in invocation, known []remedy) (err error) {
	var away []*inputFile
	defer func() { w.putBack(away) }()
	untried := map[string][]remedy{}
	for tries, idle := 0, 0; tries < maxTries && idle < maxIdleTries && w.violation == nil; tries++ {
		if err = w.try(in); err == nil {
			return nil
		}
		if in.refused {
			w.completeRepair(in, err)
			return nil
		}
		if !w.scheduler.Idle() {
			w.drain()
			continue
		}
		if moved := w.moveAway(err.Error()); len(moved) > 0 {
			away = append(away, moved...)
			continue
		}
		s := &stop{world: w, message: err.Error(), next: &in}
		key := varying.ReplaceAllString(s.message, "")
		if _, seen := untried[key]; !seen {
			untried[key] = known
		}
		rest, followed := s.followFirst(untried[key])
		switch {
		case followed && in.done:
			return nil
		case s.settled:
			untried[key] = nil
		case followed:
			untried[key] = rest
		default:
			idle++
		}
	}
	return err
}

// moveAway follows the advice for several kinds of doubt at once: it leaves only the files of the first.
func (w *world) moveAway(message string) (moved []*inputFile) {
	_, kinds, _ := strings.Cut(message, "move some files away for that run")
	_, others, _ := strings.Cut(kinds, ". Also, ")
	s := &w.supplier
	for _, f := range slices.Clone(s.files) {
		if strings.Contains(others, s.volume.URL(f.name)) {
			w.logf("  the user moves %s away", f.name)
			w.facts = append(w.facts, "move-aside")
			s.volume.Remove(f.name)
			moved, s.files = append(moved, f), slices.DeleteFunc(s.files, func(other *inputFile) bool { return other == f })
			w.observeInput()
		}
	}
	return moved
}

func (w *world) putBack(files []*inputFile) {
	for _, f := range files {
		w.supplier.files = append(w.supplier.files, f)
		slices.SortFunc(w.supplier.files, func(a, b *inputFile) int { return cmp.Compare(a.rows[0].ID, b.rows[0].ID) })
		w.store(f)
	}
}

// varying matches the part of a message that differs each time.
var varying = regexp.MustCompile(`\(\S+ ago\)`)

// followFirst follows the first remedy that is offered and possible, and returns those after it.
func (s *stop) followFirst(candidates []remedy) (rest []remedy, followed bool) {
	for i, r := range candidates {
		if s.follow(r) {
			return candidates[i+1:], true
		}
	}
	return nil, false
}

// follow applies a remedy, and reports whether it was offered and possible.
func (s *stop) follow(r remedy) bool {
	if s.match = r.phrase.FindStringSubmatch(s.message); s.match == nil {
		return false
	}
	if r.reasons != nil && !s.happened(r.reasons...) {
		s.report(&oracle.Violation{Kind: oracle.Refused, Detail: s.message})
	}
	apply := r.plan(s)
	if apply == nil || s.violation != nil {
		return false
	}
	s.logf("  the user follows the advice %s", r.name)
	s.facts = append(s.facts, r.name)
	apply()
	return true
}

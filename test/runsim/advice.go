package runsim

import (
	"regexp"
	"slices"

	"fletch/test/runsim/internal/oracle"
)

// maxTries is how often the user tries a command before giving up.
const maxTries = 8

// insist tries a command without faults until it succeeds. After an error, the user follows a piece of its advice:
// the preferred one if that is on offer. Without any, the user waits for all other jobs and tries again.
func (w *world) insist(c *command, preferred string) {
	in := invocation{command: c, pipeline: w.pipeline}
	var err error
	followed := map[string]bool{}
	for range maxTries {
		if w.violation != nil {
			return
		}
		if err = w.try(in); err == nil {
			c.done = true
			return
		}
		in.options = nil // each flag is to be given once
		if !w.scheduler.Idle() {
			w.drain()
		} else {
			w.follow(&stop{world: w, message: err.Error(), next: &in}, preferred, followed)
		}
	}
	w.report(&oracle.Violation{Kind: oracle.Stuck, Detail: err.Error()})
}

// stop is an error that the user acts on.
type stop struct {
	*world
	message string
	match   []string // of the remedy's phrase
	next    *invocation
}

// follow applies a remedy that the message offers, unless that was tried for the same message.
func (w *world) follow(s *stop, preferred string, followed map[string]bool) {
	first := max(slices.Index(remedyNames(), preferred), 0)
	for _, r := range slices.Concat(remedies[first:], remedies[:first]) {
		if s.match = r.phrase.FindStringSubmatch(s.message); s.match == nil || followed[r.name+s.message] {
			continue
		}
		if r.reasons != nil && !w.happened(r.reasons...) {
			w.report(&oracle.Violation{Kind: oracle.Refused, Detail: s.message})
		}
		if apply := r.plan(s); apply != nil && w.violation == nil {
			w.logf("  the user follows the advice %s", r.name)
			w.facts, followed[r.name+s.message] = append(w.facts, r.name), true
			apply()
			return
		}
	}
}

// remedy is a piece of advice.
type remedy struct {
	name   string
	phrase *regexp.Regexp
	// reasons are the events that justify a stop with this advice. nil: a fault is reason enough.
	reasons []string
	// plan returns what the user does, or nil if the advice is impossible or its condition does not hold.
	plan func(*stop) func()
}

func remedyNames() (names []string) {
	for _, r := range remedies {
		names = append(names, r.name)
	}
	return names
}

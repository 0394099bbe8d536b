// Package warning carries warnings from attempts to a job's summary. An attempt collects them in a Set, and reports
// them as tallies, so they count only if the attempt wins. This package is not an API.
package warning

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/diag/vote"
)

// Masters keep the tallies of each task, so what an attempt reports is limited.
const (
	maxOfNode = 10  // texts of one operator in an attempt
	maxOfTask = 100 // texts of all its operators
	maxOfJob  = 20  // texts that are shown
	leftOut   = "further warnings were left out"
)

// Set is the warnings of one attempt. The zero value is empty. It is safe for concurrent use.
type Set struct {
	mu       sync.Mutex
	texts    map[string]bool
	ofNode   map[int]int // how many of the texts each operator has added
	votes    vote.Votes
	failures vote.Votes // to fail the job
	full     bool       // a text was left out
}

// Add adds a warning of an operator.
func (s *Set) Add(node int, text string) {
	text = vote.Shorten(text)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case text == "" || s.texts[text]:
	case s.ofNode[node] == maxOfNode || len(s.texts) == maxOfTask:
		s.full = true
	default:
		if s.texts == nil {
			s.texts, s.ofNode = map[string]bool{}, map[int]int{}
		}
		s.texts[strings.Clone(text)] = true // it may point into a batch
		s.ofNode[node]++
	}
}

// Vote adds a warning or a failure that counts only if every task of the stage votes on its topic: see vote.Votes.Add.
func (s *Set) Vote(toFail bool, node int, name, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	votes := &s.votes
	if toFail {
		votes = &s.failures
	}
	votes.Add(node, url.QueryEscape(name), text)
}

// HasVotedToFail reports whether there is such a vote.
func (s *Set) HasVotedToFail() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.failures.IsEmpty()
}

// Tallies returns the warnings and the votes of a task of the given stage.
func (s *Set) Tallies(stage int) tally.Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := tally.Counts{}
	for text := range s.texts {
		counts[tally.Key{Kind: tally.Warning, Text: text}] = 1
	}
	if s.full {
		counts[tally.Key{Kind: tally.Warning, Text: leftOut}] = 1
	}
	s.votes.AddTo(counts, tally.VoteToWarn, stage)
	s.failures.AddTo(counts, tally.VoteToFail, stage)
	return counts
}

// Shown returns the warnings in the sums of a job's tallies. Those of the most tasks come first. tasks returns the
// number of tasks of a stage.
func Shown(sums tally.Counts, tasks func(stage int) int) (warnings []string) {
	texts := vote.Unanimous(sums, tally.VoteToWarn, tasks)
	for key, n := range sums {
		if key.Kind == tally.Warning {
			texts[vote.Shorten(key.Text)] += n
		}
	}
	_, more := texts[leftOut]
	delete(texts, leftOut)
	warnings = slices.SortedFunc(maps.Keys(texts), func(a, b string) int { return cmp.Or(cmp.Compare(texts[b], texts[a]), cmp.Compare(a, b)) })
	if more || len(warnings) > maxOfJob {
		warnings = append(warnings[:min(len(warnings), maxOfJob)], leftOut)
	}
	return warnings
}

// Package warning carries warnings from attempts to a job's summary. An attempt collects them in a Set, and reports them as
// counters with reserved names. So they count only if the attempt wins, they are replicated, and workers and masters of any
// version pass them on. Split takes them out of the job's sums again. This package
// is not an API.
package warning

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"fletch/internal/diag/vote"
)

// Masters keep the counters of each task, so what an attempt reports is limited.
const (
	maxOfNode   = 10  // texts of one operator in an attempt
	maxOfTask   = 100 // texts of all its operators
	maxOfJob    = 20  // texts that are shown
	leftOut     = "further warnings were left out"
	prefix      = string(vote.Warn)
	plainPrefix = prefix + ": "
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

// Counters returns the warnings as counters of a task of the given stage.
func (s *Set) Counters(stage int) map[string]int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.texts) == 0 && s.votes.IsEmpty() && s.failures.IsEmpty() {
		return nil
	}
	counters := map[string]int64{}
	for text := range s.texts {
		counters[plainPrefix+text] = 1
	}
	if s.full {
		counters[plainPrefix+leftOut] = 1
	}
	s.votes.AddTo(counters, vote.Warn, stage)
	s.failures.AddTo(counters, vote.Fail, stage)
	return counters
}

// Split separates the sums of a job's counters into the real counters and the warnings. The warnings of the most tasks come
// first. tasks returns the number of tasks of a stage. The counters are nil if sums is.
func Split(sums map[string]int64, tasks func(stage int) int) (counters map[string]int64, warnings []string) {
	if sums == nil {
		return nil, nil
	}
	counters = map[string]int64{}
	texts := vote.Unanimous(sums, vote.Warn, tasks)
	for name, n := range sums {
		head, text, ok := strings.Cut(name, ": ")
		if ok && head == prefix {
			texts[vote.Shorten(text)] += n
		} else if !ok || !vote.Warn.Has(head) && !vote.Fail.Has(head) {
			counters[name] = n
		}
	}
	_, more := texts[leftOut]
	delete(texts, leftOut)
	warnings = slices.SortedFunc(maps.Keys(texts), func(a, b string) int { return cmp.Or(cmp.Compare(texts[b], texts[a]), cmp.Compare(a, b)) })
	if more || len(warnings) > maxOfJob {
		warnings = append(warnings[:min(len(warnings), maxOfJob)], leftOut)
	}
	return counters, warnings
}

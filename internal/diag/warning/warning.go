// Package warning carries warnings from attempts to a job's summary. An attempt collects them in a Set, and reports them as
// counters with reserved names. So they count only if the attempt wins, they are replicated, and workers and masters of any
// version pass them on. Split takes them out of the job's sums again. The names are in docs/format/executor.md. This package
// is not an API.
package warning

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Masters keep the counters of each task, so what an attempt reports is limited.
const (
	maxBytes    = 1000 // of a text
	maxOfNode   = 10   // texts of one operator in an attempt
	maxOfTask   = 100  // texts of all its operators
	maxOfJob    = 20   // texts that are shown
	leftOut     = "further warnings were left out"
	prefix      = "fletch.warning"
	plainPrefix = prefix + ": "
)

// Set is the warnings of one attempt. The zero value is empty. It is safe for concurrent use.
type Set struct {
	mu     sync.Mutex
	texts  map[string]bool
	ofNode map[int]int // how many of the texts each operator has added
	votes  votes
	full   bool // a text was left out
}

// Add adds a warning of an operator.
func (s *Set) Add(node int, text string) {
	text = shorten(text)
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

// shorten limits the length of a text, and makes it valid UTF-8, as the names of counters must be.
func shorten(text string) string {
	text = strings.ToValidUTF8(text[:min(len(text), 2*maxBytes)], "\uFFFD")
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes-len("...")], "") + "..."
}

// Counters returns the warnings as counters of a task of the given stage.
func (s *Set) Counters(stage int) map[string]int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.texts)+len(s.votes.texts) == 0 {
		return nil
	}
	counters := map[string]int64{}
	for text := range s.texts {
		counters[plainPrefix+text] = 1
	}
	if s.full {
		counters[plainPrefix+leftOut] = 1
	}
	s.votes.addTo(counters, stage)
	return counters
}

// Split separates the sums of a job's counters into the real counters and the warnings. The warnings of the most tasks come
// first. tasks returns the number of tasks of a stage. The counters are nil if sums is.
func Split(sums map[string]int64, tasks func(stage int) int) (counters map[string]int64, warnings []string) {
	if sums == nil {
		return nil, nil
	}
	counters = map[string]int64{}
	texts, ballots := map[string]int64{}, polls{}
	for name, n := range sums {
		head, text, ok := strings.Cut(name, ": ")
		if ok && head == prefix {
			texts[shorten(text)] += n
		} else if id, isVote := strings.CutPrefix(head, prefix+"/"); ok && isVote {
			ballots.add(id, text, n)
		} else {
			counters[name] = n
		}
	}
	ballots.addUnanimous(texts, tasks)
	_, more := texts[leftOut]
	delete(texts, leftOut)
	warnings = slices.SortedFunc(maps.Keys(texts), func(a, b string) int { return cmp.Or(cmp.Compare(texts[b], texts[a]), cmp.Compare(a, b)) })
	if more || len(warnings) > maxOfJob {
		warnings = append(warnings[:min(len(warnings), maxOfJob)], leftOut)
	}
	return counters, warnings
}

// Join is the inverse of Split. It does not change counters.
func Join(counters map[string]int64, warnings []string) map[string]int64 {
	if len(warnings) == 0 {
		return counters
	}
	sums := map[string]int64{}
	maps.Copy(sums, counters)
	for i, text := range warnings {
		sums[plainPrefix+text] = int64(len(warnings) - i) // keeps their order
	}
	return sums
}

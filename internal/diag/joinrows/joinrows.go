// Package joinrows carries the row counts of joins and their key filters from attempts to a job's summary. As with package
// warning, an attempt reports them as counters with reserved names, so only winning attempts count, and masters of any version
// pass them on. This package is not an API.
package joinrows

import (
	"fmt"
	"strings"
)

// Kind says which rows a count has.
type Kind string

// The kinds of counts.
const (
	// Results are the rows that a join has made.
	Results Kind = "results"
	// Input are the rows that have reached an exchange of a join, before its key filters. A source may have skipped more.
	Input Kind = "input"
	// Dropped are the rows that a key filter has kept from an exchange of a join, including those that a source has skipped.
	Dropped Kind = "dropped"
)

const prefix = "fletch.join/"

// ID identifies a count.
type ID struct {
	Kind Kind
	Node int // the join for Results, otherwise the exchange
	By   int // for Dropped: the exchange whose keys the filter has
}

func (id ID) counter() string { return fmt.Sprintf("%s%s %d %d", prefix, id.Kind, id.Node, id.By) }

// Set is the counts of one attempt. The zero value is empty.
type Set struct{ counts map[ID]*int64 }

// Of returns the variable to which the attempt adds some rows.
func (s *Set) Of(id ID) *int64 {
	if s.counts == nil {
		s.counts = map[ID]*int64{}
	}
	if s.counts[id] == nil {
		s.counts[id] = new(int64)
	}
	return s.counts[id]
}

// Counters returns the counts as counters of a task.
func (s *Set) Counters() map[string]int64 {
	if len(s.counts) == 0 {
		return nil
	}
	counters := make(map[string]int64, len(s.counts))
	for id, n := range s.counts {
		counters[id.counter()] = *n
	}
	return counters
}

// Split separates the sums of a job's counters into the counts of joins and the others. The others are nil if sums is.
func Split(sums map[string]int64) (counts map[ID]int64, others map[string]int64) {
	if sums == nil {
		return nil, nil
	}
	counts, others = map[ID]int64{}, map[string]int64{}
	for name, n := range sums {
		if id, ok := parse(name); ok {
			counts[id] = n
		} else {
			others[name] = n
		}
	}
	return counts, others
}

func parse(name string) (id ID, ok bool) {
	rest, ok := strings.CutPrefix(name, prefix)
	if !ok {
		return id, false
	}
	_, err := fmt.Sscanf(rest, "%s %d %d", &id.Kind, &id.Node, &id.By)
	return id, err == nil && id.counter() == name
}

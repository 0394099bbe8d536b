// Package tally has what attempts count for Fletch itself: warnings, votes and the rows of joins. Like the user's
// counters, tallies are part of an attempt's result, and a job has their sums over its winning attempts. The package is
// pure, because the masters' state uses it.
package tally

import (
	"cmp"
	"maps"
	"slices"
)

// Kind says what is counted. The numbers are stored.
type Kind uint32

// The kinds of tallies.
const (
	// Warning counts the tasks that have given a warning.
	Warning Kind = 1 + iota
	// VoteToWarn counts the tasks that have voted for a warning: see package vote.
	VoteToWarn
	// VoteToFail counts the tasks that have voted to fail the job.
	VoteToFail
	// JoinResults counts the rows that a join has made.
	JoinResults
	// JoinInput counts the rows that have reached an exchange of a join, before its key filters. A source may have
	// skipped more.
	JoinInput
	// JoinDropped counts the rows that a key filter has kept from an exchange of a join, including those that a source
	// has skipped.
	JoinDropped
)

// Key identifies a tally. Nodes are those of the graph as the plan orders it.
type Key struct {
	Kind   Kind
	Stage  int    // of a vote
	Node   int    // the operator that votes, the join for JoinResults, or else the join's exchange
	By     int    // for JoinDropped: the exchange whose keys the filter has
	Topics string // of a vote: escaped as in a URL query, and separated by commas
	Text   string // of a warning or a vote
}

// Counts are the tallies of an attempt, or the sums of several.
type Counts map[Key]int64

// Add adds more to c, which may be nil, and returns the sums.
func (c Counts) Add(more Counts) Counts {
	if c == nil && len(more) > 0 {
		c = Counts{}
	}
	for key, n := range more {
		c[key] += n
	}
	return c
}

// Keys returns the keys in a fixed order.
func (c Counts) Keys() []Key {
	return slices.SortedFunc(maps.Keys(c), func(a, b Key) int {
		return cmp.Or(
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Stage, b.Stage), cmp.Compare(a.Node, b.Node),
			cmp.Compare(a.By, b.By), cmp.Compare(a.Topics, b.Topics), cmp.Compare(a.Text, b.Text))
	})
}

// Masked returns the counts with their topics and texts passed through mask.
func (c Counts) Masked(mask func(string) string) Counts {
	masked := make(Counts, len(c))
	for key, n := range c {
		key.Topics, key.Text = mask(key.Topics), mask(key.Text)
		masked[key] += n
	}
	return masked
}

// Variables are tallies that an attempt's operators add to without a lookup. The zero value is empty.
type Variables struct{ byKey map[Key]*int64 }

// Of returns the variable of a tally.
func (v *Variables) Of(key Key) *int64 {
	if v.byKey == nil {
		v.byKey = map[Key]*int64{}
	}
	if v.byKey[key] == nil {
		v.byKey[key] = new(int64)
	}
	return v.byKey[key]
}

// Counts returns the current values.
func (v *Variables) Counts() Counts {
	counts := make(Counts, len(v.byKey))
	for key, n := range v.byKey {
		counts[key] = *n
	}
	return counts
}

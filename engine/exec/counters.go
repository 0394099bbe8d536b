package exec

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/diag/tally"
)

// The limits of counters, as masters keep the counters of each task of a job.
const (
	maxCounters     = 1000
	maxCounterBytes = 256 // of a name
)

// Count adds n to one of the user's counters, unless another stage counts for the current node. It unwinds the run if there are
// too many counters, or a name is too long: such names are probably made of data.
func (t *Task) Count(name string, n int64) {
	if slices.Contains(t.CountedElsewhere, t.op) {
		return
	}
	counter := t.counters[name]
	if counter == nil {
		counter = t.newCounter(name)
	}
	*counter += n // an assignment to the map would replace the key by name, which may be a view
}

func (t *Task) newCounter(name string) *int64 {
	switch {
	case len(name) > maxCounterBytes:
		t.AbortOn(t.Blame(fmt.Errorf("a counter's name has %d bytes, at most %d are kept: %.40q", len(name), maxCounterBytes, name), nil))
	case len(t.counters) == maxCounters:
		t.AbortOn(t.Blame(fmt.Errorf("more than %d counters, the last is %q: count by key with an operator such as Count instead", maxCounters, name), nil))
	case t.counters == nil:
		t.counters = map[string]*int64{}
	}
	counter := new(int64)
	t.counters[strings.Clone(name)] = counter
	return counter
}

// Counters returns the user's counters; nil if there are none.
func (t *Task) Counters() map[string]int64 {
	if t.counters == nil {
		return nil
	}
	all := make(map[string]int64, len(t.counters))
	for name, n := range t.counters {
		all[name] = *n
	}
	return all
}

// CountOf returns the variable for some rows of a join. It is not reported if another stage counts them.
func (t *Task) CountOf(id tally.Key) *int64 {
	if slices.Contains(t.CountedElsewhere, id.Node) {
		return new(int64)
	}
	return t.JoinRows.Of(id)
}

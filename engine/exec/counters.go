package exec

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"fletch/internal/base/diag/tally"
)

// The limits of counters, as masters keep the counters of each task of a job.
const (
	maxCounters     = 1000
	maxCounterBytes = 256 // of a name
)

// counters are the user's counters of one run. Only the run changes them, but any goroutine may call values.
type counters struct {
	mu     sync.Mutex // guards byName, except that the run reads it without the lock
	byName map[string]*atomic.Int64
}

// values returns nil if c is nil.
func (c *counters) values() map[string]int64 {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[string]int64, len(c.byName))
	for name, n := range c.byName {
		all[name] = n.Load()
	}
	return all
}

// Count adds n to one of the user's counters, unless another stage counts for the current node. It unwinds the run if there are
// too many counters, or a name is too long: such names are probably made of data.
func (t *Task) Count(name string, n int64) {
	if slices.Contains(t.CountedElsewhere, t.op) {
		return
	}
	if t.counters == nil {
		t.beginCounters()
	}
	counter := t.counters.byName[name]
	if counter == nil {
		counter = t.newCounter(name)
	}
	counter.Add(n)
}

func (t *Task) beginCounters() {
	t.counters = &counters{byName: map[string]*atomic.Int64{}}
	if t.Search == nil {
		t.Progress.counters.Store(t.counters)
	}
}

func (t *Task) newCounter(name string) *atomic.Int64 {
	switch {
	case len(name) > maxCounterBytes:
		t.AbortOn(t.Blame(fmt.Errorf("a counter's name has %d bytes, at most %d are kept: %.40q", len(name), maxCounterBytes, name), nil))
	case len(t.counters.byName) == maxCounters:
		t.AbortOn(t.Blame(fmt.Errorf("more than %d counters, the last is %q: count by key with an operator such as Count instead", maxCounters, name), nil))
	}
	counter := new(atomic.Int64)
	t.counters.mu.Lock()
	defer t.counters.mu.Unlock()
	t.counters.byName[strings.Clone(name)] = counter // name may be a view
	return counter
}

// Counters returns the user's counters; nil if there are none.
func (t *Task) Counters() map[string]int64 { return t.counters.values() }

// CountOf returns the variable for some rows of a join. It is not reported if another stage counts them.
func (t *Task) CountOf(id tally.Key) *int64 {
	if slices.Contains(t.CountedElsewhere, id.Node) {
		return new(int64)
	}
	return t.JoinRows.Of(id)
}

package exec

import (
	"fmt"
	"maps"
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

// counters are the user's counters of one run. They are safe for concurrent use.
type counters struct {
	adding sync.Mutex
	byName atomic.Pointer[map[string]*atomic.Int64] // a new name replaces the map, so that counting needs no lock
}

func (c *counters) all() map[string]*atomic.Int64 {
	if all := c.byName.Load(); all != nil {
		return *all
	}
	return nil
}

// values returns nil if c is nil or empty.
func (c *counters) values() map[string]int64 {
	if c == nil || c.all() == nil {
		return nil
	}
	values := map[string]int64{}
	for name, n := range c.all() {
		values[name] = n.Load()
	}
	return values
}

// add returns the counter of a name, which is new unless another goroutine has just added it.
func (c *counters) add(name string) (*atomic.Int64, error) {
	c.adding.Lock()
	defer c.adding.Unlock()
	known := c.all()
	switch {
	case known[name] != nil:
		return known[name], nil
	case len(name) > maxCounterBytes:
		return nil, fmt.Errorf("a counter's name has %d bytes, at most %d are kept: %.40q", len(name), maxCounterBytes, name)
	case len(known) == maxCounters:
		return nil, fmt.Errorf("more than %d counters, the last is %q: count by key with an operator such as Count instead",
			maxCounters, name)
	}
	all := maps.Clone(known)
	if all == nil {
		all = map[string]*atomic.Int64{}
	}
	all[strings.Clone(name)] = new(atomic.Int64) // name may be a view
	c.byName.Store(&all)
	return all[name], nil
}

// Count adds n to one of the user's counters, unless another stage counts for the operator. It fails the run if there
// are too many counters, or a name is too long: such names are probably made of data. Any goroutine may call it.
func (t *Task) Count(op *Operator, name string, n int64) {
	if slices.Contains(t.CountedElsewhere, op.ID) {
		return
	}
	counter := t.counters.all()[name]
	if counter == nil {
		var err error
		if counter, err = t.counters.add(name); err != nil {
			t.Refuse(op, err)
			return
		}
		if t.Search == nil {
			t.Progress.counters.Store(&t.counters)
		}
	}
	counter.Add(n)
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

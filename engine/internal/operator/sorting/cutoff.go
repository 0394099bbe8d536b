package sorting

import (
	"reflect"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/engine/exec"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/plan/where"
)

// cutoff is a value of the first field of an order that n records reach. No record beyond it is among the first n, so a source may skip it.
// The tasks of a process share it. What each of them writes then depends on timing, but the first n of all records don't.
type cutoff struct {
	value atomic.Pointer[where.Value]
	mu    struct {
		sync.Mutex
		key     string       // of value
		best    []candidate  // the first of the records that were offered, in order
		offered map[int]bool // the splits whose records were. A second attempt must not count them again.
	}
}

// candidate is the first field of a record.
type candidate struct {
	key   string
	value *where.Value
}

const (
	// maxOffers is how many records a task offers. From then on its own n-th record is nearly as good, and needs no lock.
	maxOffers = 2 * trimRows
	// maxCandidateBytes and maxOffers bound the memory of a cutoff.
	maxCandidateBytes = 256
)

// wants returns the restriction by the cutoff. A stage has one such TopN at most, as it must be the only consumer of the source.
func (p *top) wants() []exec.Wanted {
	if len(p.order.Fields) == 0 || p.n == 0 {
		return nil
	}
	t, field := p.task, p.order.Fields[0]
	shares := t.Shared != nil && !t.Repeatable() && len(t.Stage().Sides) == 0 // side inputs may differ between attempts
	if p.pushed = new(cutoff); shares {
		p.pushed = exec.StateOf[cutoff](t.Shared)
	}
	if p.n <= maxOffers && p.pushed.claim(t.Ordinal) {
		p.offers = maxOffers
	}
	nullsLast := field.Descending && field.Optional
	return []exec.Wanted{{Offset: field.Offset, Cutoff: p.pushed.value.Load, Descending: field.Descending, Nulls: !nullsLast}}
}

// claim reports whether the caller is the first to offer the records of a split.
func (c *cutoff) claim(split int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.offered == nil {
		c.mu.offered = map[int]bool{}
	}
	first := !c.mu.offered[split]
	c.mu.offered[split] = true
	return first
}

// offer counts a record. After a selective filter, only several tasks together have n of them.
func (c *cutoff) offer(order *exec.Top, rec unsafe.Pointer) {
	next, ok := candidateOf(order, rec)
	c.mu.Lock()
	defer c.mu.Unlock()
	best := c.mu.best
	if at := sort.Search(len(best), func(i int) bool { return best[i].key > next.key }); ok && at < order.N {
		if c.mu.best = slices.Insert(best[:min(len(best), order.N-1)], at, next); len(c.mu.best) == order.N {
			c.tightenLocked(c.mu.best[order.N-1])
		}
	}
}

// tighten takes the n-th record of a task. The cutoff may be nil.
func (c *cutoff) tighten(order *exec.Top, rec unsafe.Pointer) {
	if c == nil {
		return
	}
	if last, ok := candidateOf(order, rec); ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.tightenLocked(last)
	}
}

func (c *cutoff) tightenLocked(last candidate) {
	if c.mu.key == "" || last.key < c.mu.key {
		c.mu.key = last.key
		c.value.Store(last.value)
	}
}

// candidateOf returns false if the field is absent, long, or no value for a condition, such as NaN.
func candidateOf(order *exec.Top, rec unsafe.Pointer) (candidate, bool) {
	v, key := reflect.NewAt(order.Fields[0].Type, unsafe.Add(rec, order.Fields[0].Offset)).Elem(), order.Keys[0](nil, rec)
	if order.Fields[0].Optional && v.Field(1).Bool() {
		v = v.Field(0)
	}
	value, ok := valueOf(v)
	return candidate{string(key), &value}, ok && len(key) <= maxCandidateBytes
}

// valueOf calls no method of a field: a type that the job has defined from a decimal may have any.
func valueOf(v reflect.Value) (where.Value, bool) {
	if !decimal.Is(v.Type()) {
		return where.Underlying(v)
	}
	places, err := decimal.PlacesOf(v.Type())
	if err != nil {
		return where.Value{}, false
	}
	return where.DecimalValue(decimal.String(*(*decimal128.Num)(v.Addr().UnsafePointer()), places))
}

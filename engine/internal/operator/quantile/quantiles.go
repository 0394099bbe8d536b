package quantile

import (
	"math"
	"math/bits"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/group"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/batch"
)

// quantiles computes exact quantiles of groups of floats. It selects them in memory if the task's share has room for a group, and otherwise
// from a merge of sorted runs.
type quantiles struct {
	task          *exec.Task
	probabilities []float64
	results       []float64
	values        []uint64 // ordered as the floats are: see orderedBits
	taken         int64    // for values
	runs          spill.Runs
}

// newQuantiles returns what computes the quantiles of some probabilities for a node.
func newQuantiles(t *exec.Task, node int, probabilities []float64) *quantiles {
	typ, err := exec.TypeOf(reflect.TypeFor[uint64]())
	t.AbortOn(err) // cannot fail
	keyer, err := batch.RowKeyerOf(typ.Type)
	t.AbortOn(err)
	q := &quantiles{task: t, probabilities: probabilities, runs: spill.NewRuns(t, node, typ, keyer.Append, nil)}
	t.AtEnd(func() { t.Share.Give(q.taken) })
	return q
}

// orderedBits returns a number that compares as a float does, with NaN last.
func orderedBits(v float64) uint64 {
	if v != v {
		return math.MaxUint64
	}
	b := math.Float64bits(v)
	return b ^ (uint64(int64(b)>>63) | 1<<63)
}

func floatOf(ordered uint64) float64 {
	return math.Float64frombits(ordered ^ (uint64(int64(^ordered)>>63) | 1<<63))
}

// of returns the quantiles of Bundles, or none if these are empty. They are valid until the next call. Each lies between the two nearest values,
// in proportion to its rank (definition 7 of Hyndman and Fan: Sample Quantiles in Statistical Packages, 1996).
// It also calls visit with each Bundle.
func (q *quantiles) of(bundles group.Values, visit func(bundle unsafe.Pointer)) []float64 {
	n := 0
	q.values, q.results = q.values[:0], q.results[:0]
	bundles.Each(func(b unsafe.Pointer) bool {
		visit(b)
		for _, v := range (*Bundle)(b) {
			if v == 0 {
				break
			}
			if len(q.values) == cap(q.values) {
				q.makeRoom()
			}
			q.values = append(q.values, v)
			n++
		}
		return true
	})
	if n == 0 {
		return nil
	}
	var ranks []int
	for _, p := range q.probabilities {
		rank := p * float64(n-1)
		ranks = append(ranks, int(rank), int(math.Ceil(rank)))
	}
	found := q.find(ranks)
	for i, p := range q.probabilities {
		v, above := floatOf(found[2*i]), floatOf(found[2*i+1])
		// The conversions keep Go from fusing a product with an addition, so that all architectures round alike.
		if part := float64(p*float64(n-1)) - float64(ranks[2*i]); found[2*i] != found[2*i+1] {
			v = float64(v*(1-part)) + float64(above*part)
		}
		q.results = append(q.results, v)
	}
	return q.results
}

// makeRoom doubles the room for values, or spills them.
func (q *quantiles) makeRoom() {
	const least = 1 << 10
	room := max(2*cap(q.values), least)
	granted, err := q.task.Grant(8*int64(room), q.taken)
	if q.task.AbortOn(err); !granted {
		q.spill()
		return
	}
	q.values = append(make([]uint64, 0, room), q.values...)
	q.task.Share.Give(q.taken)
	q.taken = 8 * int64(room)
}

func (q *quantiles) spill() {
	slices.Sort(q.values)
	q.task.AbortOn(q.runs.Spill(func(add func(rec unsafe.Pointer)) {
		for i := range q.values {
			add(unsafe.Pointer(&q.values[i]))
		}
	}))
	q.values = q.values[:0]
}

// find returns the values that have some ranks.
func (q *quantiles) find(ranks []int) []uint64 {
	found := make([]uint64, len(ranks))
	if len(q.runs.All) == 0 {
		done := 0 // the values before it are not greater than the others
		for _, rank := range slices.Compact(slices.Sorted(slices.Values(ranks))) {
			q.task.MaybeYield()
			selectNth(q.values[done:], rank-done)
			done = rank + 1
		}
		for i, rank := range ranks {
			found[i] = q.values[rank]
		}
		return found
	}
	q.spill()
	q.task.Share.Give(q.taken)
	q.values, q.taken = nil, 0
	open, err := q.runs.OpenAll()
	q.task.AbortOn(err)
	at, last := 0, slices.Max(ranks)
	q.task.AbortOn(spill.Merge(q.task, open, func(rec unsafe.Pointer, _ []byte) bool {
		for i, rank := range ranks {
			if rank == at {
				found[i] = *(*uint64)(rec)
			}
		}
		q.task.Advance()
		at++
		return at <= last
	}))
	q.runs.Drop()
	return found
}

// selectNth moves the value of rank n to its place, smaller ones before it, and greater ones after it. It is Hoare's FIND, with a
// partition that has no unpredictable branch. It sorts if the pivots are poor too often.
func selectNth(values []uint64, n int) {
	for tries := 2 * bits.Len(uint(len(values))); len(values) > 12 && tries > 0; tries-- {
		a, b, c := values[0], values[len(values)/2], values[len(values)-1]
		pivot := max(min(a, b), min(max(a, b), c))
		below := moveBelow(values, pivot)
		if n < below {
			values = values[:below]
			continue
		}
		if below == 0 { // the pivot is the least value, and there may be many of it
			if below = moveBelow(values, pivot+1); n < below || pivot == math.MaxUint64 {
				return
			}
		}
		values, n = values[below:], n-below
	}
	slices.Sort(values)
}

// moveBelow moves the values that are less than a limit to the beginning, and returns their number.
func moveBelow(values []uint64, limit uint64) (n int) {
	for i, v := range values {
		values[i], values[n] = values[n], v
		_, less := bits.Sub64(v, limit, 0)
		n += int(less)
	}
	return n
}

package aggregate

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// deferredValues does what combiners have left undone: it adds deferred values to accumulators. It first collects as
// many as it has memory for, and then takes one key after the other. So each accumulator is built at once, in the
// processor's cache.
//
// It divides the rows into groups. A group is an accumulator that has arrived, or the values of a key between two of
// these. The groups are passed on in the order in which they began, each as an accumulator. So Add gets only
// accumulators that Add has made, and Merge gets all in order, just as if combiners had folded the values.
type deferredValues struct {
	task  *exec.Task
	keyed *Keyed
	// open has the number, plus one, of the group to which the next value of a key belongs. It is zero for none.
	open    *hashtable.Table
	groups  chunks   // of Keyed.Moved
	values  chunks   // of deferral.values
	groupOf []uint32 // by value

	listed   func(row unsafe.Pointer) int64 // what decoding has allocated
	hasLists bool                           // values may have allocated something
	texts    []uintptr                      // the offsets of the strings in values
	bytes    int64                          // taken from the share
	views    int64                          // the part of it for batches, to which accumulators may point

	// Of the current vector:
	at       [exec.VectorRows]uint32
	fresh    [exec.VectorRows]bool
	gathered layout.Values
	recs     layout.Values // of Keyed.In
}

// chunks is a list that grows without moving its elements.
type chunks struct {
	*layout.Layout
	all []layout.Values
	n   int
}

func (c *chunks) at(i int) unsafe.Pointer { return c.all[i/exec.VectorRows].At(i % exec.VectorRows) }

// next adds a zero element.
func (c *chunks) next() unsafe.Pointer {
	if c.n%exec.VectorRows == 0 {
		c.all = append(c.all, c.Make(exec.VectorRows))
	}
	c.n++
	return c.at(c.n - 1)
}

const (
	// indexBytes is the memory for ordering a value or a group, with room to grow.
	indexBytes = 12
	// maxDeferredBytes keeps the numbers of values and groups within 32 bits.
	maxDeferredBytes = 1 << 30
	// foldedValues is the number of values after which accumulators are passed on, while they are still in the cache.
	foldedValues = 4 * exec.VectorRows
)

// newDeferredValues returns nil if the exchange has none.
func newDeferredValues(t *exec.Task, x *Keyed) *deferredValues {
	if x.deferral == nil || x.deferral.values == nil {
		return nil
	}
	values := x.deferral.values
	texts, _ := batch.Texts(values.Type)
	return &deferredValues{
		task: t, keyed: x, groups: chunks{Layout: x.Moved.Layout}, values: chunks{Layout: values},
		listed: batch.RowListed(x.Moved.Type), hasLists: batch.RowListed(values.Type) != nil, texts: texts,
	}
}

// wants reports whether n rows have to be added, because they or earlier ones have values. The receiver may be nil.
func (d *deferredValues) wants(rows layout.Values, n int) bool {
	for i := 0; d != nil && i < n; i++ {
		if d.groups.n > 0 || *d.keyed.deferral.isDeferred(rows.At(i)) {
			return true
		}
	}
	return false
}

// hasRoom reports whether rows with these keys may be added. It is always true after a flush.
func (d *deferredValues) hasRoom(keys *batch.Vector) bool {
	if d.open == nil {
		// A table without a share never refuses. add takes its memory.
		d.open = hashtable.New(reflect.TypeFor[uint32](), nil, hashtable.MinSlots, hashtable.Aggregating)
	}
	most := min(d.task.Share.Sure()/2, maxDeferredBytes) // the rest is for the accumulators
	isFull := d.bytes+d.open.Missing(keys) > most || !d.task.Share.Take(0)
	return d.groups.n == 0 || !isFull
}

// add adds a row for each key. Views is the size of the batches that were read for them.
func (d *deferredValues) add(rows layout.Values, keys *batch.Vector, views int64) {
	x, n := d.keyed, len(keys.Words)
	bytes := views + d.open.Missing(keys)
	d.open.Reserve(keys)
	d.open.Locate(keys, d.at[:], d.fresh[:])
	accs := d.open.Accs()
	for i, place := range d.at[:n] {
		row, open := rows.At(i), (*uint32)(accs.At(int(place)))
		if !*x.deferral.isDeferred(row) {
			*open = 0
			x.Moved.Copy(d.groups.next(), row)
			bytes += int64(x.Moved.Size) + indexBytes + d.listed(row)
			continue
		}
		if *open == 0 {
			*(*string)(d.groups.next()) = *(*string)(row)
			*open = uint32(d.groups.n)
			bytes += int64(x.Moved.Size) + indexBytes
		}
		if x.zones != nil {
			x.MergeZones(unsafe.Add(d.groups.at(int(*open-1)), accOffset), unsafe.Add(row, accOffset))
		}
		d.values.Copy(d.values.next(), unsafe.Add(row, x.deferral.offset))
		d.groupOf = append(d.groupOf, *open-1)
		bytes += int64(d.values.Size) + indexBytes
		if d.hasLists {
			bytes += d.listed(row)
		}
	}
	d.task.Share.Must(bytes)
	d.bytes += bytes
	d.views += views
}

// flush calls merge with the rows of all groups, a vector at a time. It returns the size of the batches to which the
// accumulators may point, which it no longer counts. The receiver may be nil.
func (d *deferredValues) flush(merge func(rows layout.Values, n int)) (views int64) {
	if d == nil || d.groups.n == 0 {
		return 0
	}
	order, starts := d.arrange()
	for from, to := 0, 1; from < d.groups.n; from, to = to, to+1 {
		for to < d.groups.n && to%exec.VectorRows != 0 && starts[to]-starts[from] < foldedValues {
			to++
		}
		rows := d.keyed.Moved.Values(d.groups.at(from))
		d.fold(rows.Field(accOffset), order, starts[from:to+1])
		merge(rows, to-from)
		d.keyed.Moved.Clear(rows.First, to-from)
	}
	views = d.views
	d.release()
	return views
}

// arrange returns the numbers of the values by group, and where each group starts, followed by the end.
func (d *deferredValues) arrange() (order, starts []uint32) {
	// While values are placed, starts[g+1] is where the next one of group g goes. Afterwards that is the group's end.
	starts = make([]uint32, d.groups.n+2)
	for _, group := range d.groupOf {
		starts[group+2]++
	}
	for i := 2; i < len(starts); i++ {
		starts[i] += starts[i-1]
	}
	order = make([]uint32, len(d.groupOf))
	for value, group := range d.groupOf {
		d.task.MaybeYield()
		order[starts[group+1]] = uint32(value)
		starts[group+1]++
	}
	return order, starts
}

// fold adds the values of adjacent groups to their accumulators. Starts has one more element than there are groups.
func (d *deferredValues) fold(accs layout.Values, order, starts []uint32) {
	group, end := 0, starts[len(starts)-1]
	for from := starts[0]; from < end; from += exec.VectorRows {
		numbers := order[from:min(from+exec.VectorRows, end)]
		for i := range numbers {
			for from+uint32(i) >= starts[group+1] {
				group++
			}
			d.at[i], d.fresh[i] = uint32(group), from+uint32(i) == starts[group]
		}
		d.load(numbers)
		d.task.Advance()
		d.task.EnterMany(d.keyed.Node)
		d.keyed.Fold.Add(Folding{Fresh: d.fresh[:len(numbers)], at: d.at[:], accs: accs, values: d.recs})
	}
}

// load makes d.recs of the numbered values. Each value and each of its strings is a cache miss, so it has short loops
// in which these overlap.
func (d *deferredValues) load(numbers []uint32) {
	if d.recs.First == nil {
		d.gathered, d.recs = d.values.Make(exec.VectorRows), d.keyed.In.Make(exec.VectorRows)
	}
	for i, number := range numbers {
		d.values.Copy(d.gathered.At(i), d.values.at(int(number)))
	}
	var texts [exec.VectorRows]string
	for _, offset := range d.texts {
		for i := range numbers {
			texts[i] = *(*string)(unsafe.Add(d.gathered.At(i), offset))
		}
		hashtable.Warm(texts[:len(numbers)])
	}
	d.keyed.deferral.unpack(d.recs, d.gathered, len(numbers))
}

// release drops all rows, and gives back their memory. The receiver may be nil.
func (d *deferredValues) release() {
	if d != nil {
		d.task.Share.Give(d.bytes)
		*d = *newDeferredValues(d.task, d.keyed)
	}
}

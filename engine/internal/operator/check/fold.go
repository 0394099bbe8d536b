package check

import (
	"cmp"
	"fmt"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/layout"
)

// A task folds the values of a key that it has, and the results of several tasks are merged. So the result must not depend on how values
// are grouped. For example, f(a, b) = (a+b)/2 is wrong. For the values 2, 4 and 9 it gives 6 if one task has them all, and 4.25 if one task
// has the first value and another task the others.
//
// A checked run folds the first values of some keys in several groupings, always in their order, and compares the results.
// It must never blame a fold that is right, and may miss one that is wrong:
//
//   - Floats may differ by rounding errors.
//   - The accumulators have to differ as well as the results.
//   - A function that uses random numbers is not blamed for them.
//   - Neither is a function that panics when it is given only some values of a key.

const (
	checkedKeys   = 48
	checkedValues = 5 // of a key
	checkedBytes  = 1 << 20
	// checkedTries is how many times a difference has to appear. One that is due to random numbers comes and goes.
	checkedTries = 20
)

// Fold returns a stream that finds out whether the results of a fold depend on which task folds which values. The argument must
// describes the requirement on the fold, for the error message.
func Fold(t *exec.Task, x *aggregate.Keyed, stream exec.Stream, must string) exec.Stream {
	c := &foldChecker{
		task: t, keyed: x, must: must, keyer: x.Keyer.Clone(), numbers: map[string]int{}, value: layout.Of(x.Value.Type),
		deep: clone.Of(x.Value.Type), leave: batch.RowLeaver(x.Acc), size: batch.NewSizer(x.Value.Type),
	}
	return exec.Stream{Consume: t.Each(x.In, func(one exec.Vector) bool {
		more := stream.Consume(one)
		c.take(one.First) // afterwards, so that the fold has not failed on it
		return more
	}), Finish: func() error {
		for i := range c.keys {
			c.check(&c.keys[i])
		}
		return stream.Finish()
	}}
}

type foldChecker struct {
	task  *exec.Task
	keyed *aggregate.Keyed
	must  string
	keyer *batch.RowKeyer
	value *layout.Layout
	deep  clone.Func               // nil for values without slices
	leave func(acc unsafe.Pointer) // clears the fields that do not cross a shuffle; nil if there are none
	size  batch.Sizer

	keys    []valuesOf
	numbers map[string]int // by the bytes of a key: its place in keys
	scratch []byte
	bytes   int64 // of all values
}

// valuesOf are the first values of a key.
type valuesOf struct {
	key    string // normalised
	values []unsafe.Pointer
}

// take keeps a record if there is room. After the first record without room, it keeps no more.
func (c *foldChecker) take(rec unsafe.Pointer) {
	c.scratch = c.keyer.Append(c.scratch[:0], rec)
	n, known := c.numbers[string(c.scratch)]
	if !known {
		if n = len(c.keys); n == checkedKeys {
			return
		}
		c.numbers[string(c.scratch)] = n
		c.keys = append(c.keys, valuesOf{key: string(c.scratch)})
	}
	k, value := &c.keys[n], unsafe.Add(rec, c.keyed.Value.Offset)
	if len(k.values) == checkedValues {
		return
	}
	if c.bytes += c.size.Of(value); c.bytes <= checkedBytes {
		k.values = append(k.values, c.clone(value))
	}
}

// clone returns a value that a fold may change.
func (c *foldChecker) clone(v unsafe.Pointer) unsafe.Pointer {
	copied := c.value.Make(1).First
	if c.value.Copy(copied, v); c.deep != nil {
		c.deep(copied)
	}
	return copied
}

// check unwinds the run if another grouping of a key's values has another result.
func (c *foldChecker) check(k *valuesOf) {
	c.task.MaybeYield()
	c.task.EnterMany(c.keyed.Node)
	n := len(k.values)
	if n == 0 {
		return
	}
	whole := func() folded { return c.fold(k, n, c.leave) }
	if c.leave != nil {
		if one, other, differ := c.differs(whole, func() folded { return c.fold(k, n, nil) }, false); differ {
			c.fail(other.result, "before the shuffle, and to %s after it: its accumulator has fields that the result needs and that the tag "+
				"`fletch:\"-\"` leaves out; export them without it", one.result)
		}
	}
	for first := 1; first < n; first++ {
		if one, other, differ := c.differs(whole, func() folded { return c.fold(k, first, c.leave) }, true); differ {
			c.fail(one.result, fmt.Sprintf("if one task has its first %d values, and to %%s if another one has the last %d of them: %s", n, n-first, c.must), other.result)
		}
	}
	// All of those merge into an empty accumulator, so they agree if Merge is wrong only about that.
	added := func() folded { return c.fold(k, 0, nil) }
	if one, other, differ := c.differs(added, whole, true); differ {
		c.fail(one.result, "by Add alone, and to %s if that is merged into an empty accumulator: Merge must accept empty ones", other.result)
	}
}

// fail unwinds the run because of two results of one key.
func (c *foldChecker) fail(one unsafe.Pointer, format string, other unsafe.Pointer) {
	text := func(result unsafe.Pointer) string { return exec.Excerpt(c.keyed.Out.Interface(result)) }
	c.task.Fail(c.keyed.Node, fmt.Errorf("a key comes to %s "+format, text(one), text(other)))
}

// folded is the result of folding the values of a key.
type folded struct {
	acc, result unsafe.Pointer
	magnitude   float64 // the greatest of all floats on the way, which bounds the rounding errors
	failed      bool    // a function has panicked
}

// fold folds a key's values as two tasks do, of which one has the first values, and merges the results as a third task does. It
// calls leave, which may be nil, with each accumulator that crosses the shuffle. If first is zero, it merges nothing.
func (c *foldChecker) fold(k *valuesOf, first int, leave func(acc unsafe.Pointer)) (f folded) {
	defer func() { f.failed = recover() != nil }()
	x, fold := c.keyed, cmp.Or(c.keyed.Fold.Custom, &c.keyed.Fold)
	added := func(values []unsafe.Pointer) unsafe.Pointer {
		part := reflect.New(x.Acc).UnsafePointer()
		for j, v := range values {
			f.magnitude = max(f.magnitude, batch.RowMagnitude(x.Value.Type, v))
			fold.Add.One(part, c.clone(v), j == 0)
		}
		f.magnitude = max(f.magnitude, batch.RowMagnitude(x.Acc, part))
		return part
	}
	merged := func() unsafe.Pointer {
		if first == 0 {
			return added(k.values)
		}
		acc := reflect.New(x.Acc).UnsafePointer()
		for i, values := range [][]unsafe.Pointer{k.values[:first], k.values[first:]} {
			if len(values) == 0 {
				break
			}
			part := added(values)
			if leave != nil {
				leave(part)
			}
			fold.Merge.One(acc, part, i == 0)
		}
		return acc
	}
	f.acc, f.result = merged(), x.Out.Make(1).First
	x.OutKeyer.Clone().DecodeAll([]string{k.key}, f.result, 0)
	x.Finish(f.result, merged()) // a second accumulator, as Finish may change it
	f.magnitude = max(f.magnitude, batch.RowMagnitude(x.Acc, f.acc), batch.RowMagnitude(x.Out.Type, f.result))
	return f
}

// differs reports whether two ways to fold always have different results. If accumulators is true, their accumulators have to
// differ too.
func (c *foldChecker) differs(one, other func() folded, accumulators bool) (a, b folded, differ bool) {
	a, b = one(), other()
	out := c.keyed.Out.Type
	apart := func(a, b folded) bool {
		magnitude := max(a.magnitude, b.magnitude)
		return !a.failed && !b.failed && batch.RowsApart(out, a.result, b.result, magnitude) &&
			(!accumulators || batch.RowsApart(c.keyed.Acc, a.acc, b.acc, magnitude))
	}
	if !apart(a, b) {
		return a, b, false
	}
	for range checkedTries {
		x, y := one(), other()
		if !apart(x, y) || batch.RowsApart(out, a.result, x.result, a.magnitude) || batch.RowsApart(out, b.result, y.result, b.magnitude) {
			return a, b, false
		}
	}
	return a, b, true
}

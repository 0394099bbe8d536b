package exec

import (
	"fmt"
	"reflect"
	"unsafe"

	"fletch/engine/batch"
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

// CheckFold returns a stream that finds out whether the results of a fold depend on which task folds which values. Finish is as in Results.
// The argument must describes the requirement on the fold, for the error message.
func CheckFold[K, V, A, U any](t *Task, x Keyed[V, A], keyer *batch.Keyer[K], stream Stream, finish func(result *U, acc *A), must string) Stream {
	c := &foldChecker[K, V, A, U]{
		task: t, keyed: x, finish: finish, must: must, keyer: keyer, numbers: map[string]int{},
		own: batch.Owner[V](), leave: batch.Leaver[A](), size: batch.NewSizer(reflect.TypeFor[V]()),
	}
	consume := stream.Consume.(func(batch.KV[K, V]) bool)
	return Stream{Consume: func(rec batch.KV[K, V]) bool {
		more := consume(rec)
		c.take(rec) // after consume, so that the fold has not failed on it
		return more
	}, Finish: func() error {
		for i := range c.keys {
			c.check(&c.keys[i])
		}
		return stream.Finish()
	}}
}

type foldChecker[K, V, A, U any] struct {
	task   *Task
	keyed  Keyed[V, A]
	finish func(result *U, acc *A)
	must   string
	keyer  *batch.Keyer[K]
	own    func(rec, other *V) // nil for values without slices
	leave  func(*A)            // clears the fields that do not cross a shuffle; nil if there are none
	size   batch.Sizer

	keys    []valuesOf[K, V]
	numbers map[string]int // by the bytes of a key: its place in keys
	scratch []byte
	bytes   int64 // of all values
}

// valuesOf are the first values of a key.
type valuesOf[K, V any] struct {
	key    K
	values []V
}

// take keeps a record if there is room. After the first record without room, it keeps no more.
func (c *foldChecker[K, V, A, U]) take(rec batch.KV[K, V]) {
	c.scratch = c.keyer.Append(c.scratch[:0], &rec.Key)
	n, known := c.numbers[string(c.scratch)]
	if !known {
		if n = len(c.keys); n == checkedKeys {
			return
		}
		c.numbers[string(c.scratch)] = n
		c.keys = append(c.keys, valuesOf[K, V]{key: rec.Key})
	}
	k := &c.keys[n]
	if len(k.values) == checkedValues {
		return
	}
	if c.bytes += c.size.Of(unsafe.Pointer(&rec.Value)); c.bytes <= checkedBytes {
		k.values = append(k.values, c.clone(rec.Value))
	}
}

// clone returns a value that a fold may change.
func (c *foldChecker[K, V, A, U]) clone(v V) V {
	if c.own != nil {
		other := v
		c.own(&v, &other)
	}
	return v
}

// check unwinds the run if another grouping of a key's values has another result.
func (c *foldChecker[K, V, A, U]) check(k *valuesOf[K, V]) {
	c.task.maybeYield()
	c.task.enterMany(c.keyed.Node)
	n := len(k.values)
	if n == 0 {
		return
	}
	whole := func() folded[A, U] { return c.fold(k, n, c.leave) }
	if c.leave != nil {
		if one, other, differ := differs(whole, func() folded[A, U] { return c.fold(k, n, nil) }, false); differ {
			c.fail(&other.result, "before the shuffle, and to %s after it: its accumulator has fields that the result needs and that the tag "+
				"`fletch:\"-\"` leaves out; export them without it", &one.result)
		}
	}
	for first := 1; first < n; first++ {
		if one, other, differ := differs(whole, func() folded[A, U] { return c.fold(k, first, c.leave) }, true); differ {
			c.fail(&one.result, fmt.Sprintf("if one task has its first %d values, and to %%s if another one has the last %d of them: %s", n, n-first, c.must), &other.result)
		}
	}
}

// fail unwinds the run because of two results of one key.
func (c *foldChecker[K, V, A, U]) fail(one *U, format string, other *U) {
	c.task.fail(c.keyed.Node, fmt.Errorf("a key comes to %s "+format, beginning(textOf(*one)), beginning(textOf(*other))))
}

// folded is the result of folding the values of a key.
type folded[A, U any] struct {
	acc       A
	result    U
	magnitude float64 // the greatest of all floats on the way, which bounds the rounding errors
	failed    bool    // a function has panicked
}

// fold folds a key's values as two tasks do, of which one has the first values, and merges the results as a third task does. It
// calls leave, which may be nil, with each accumulator that crosses the shuffle.
func (c *foldChecker[K, V, A, U]) fold(k *valuesOf[K, V], first int, leave func(*A)) (f folded[A, U]) {
	defer func() { f.failed = recover() != nil }()
	merged := func() (acc A) {
		for i, values := range [][]V{k.values[:first], k.values[first:]} {
			if len(values) == 0 {
				break
			}
			var part A
			for j, v := range values {
				f.magnitude = max(f.magnitude, batch.Magnitude(&v))
				v = c.clone(v)
				c.keyed.Fold.Add.one(unsafe.Pointer(&part), unsafe.Pointer(&v), j == 0)
			}
			f.magnitude = max(f.magnitude, batch.Magnitude(&part))
			if leave != nil {
				leave(&part)
			}
			c.keyed.Fold.Merge.one(unsafe.Pointer(&acc), unsafe.Pointer(&part), i == 0)
		}
		return acc
	}
	f.acc = merged()
	acc := merged() // a second one, as finish may change it
	*(*K)(unsafe.Pointer(&f.result)) = k.key
	c.finish(&f.result, &acc)
	f.magnitude = max(f.magnitude, batch.Magnitude(&f.acc), batch.Magnitude(&f.result))
	return f
}

// differs reports whether two ways to fold always have different results. If accumulators is true, their accumulators have to
// differ too.
func differs[A, U any](one, other func() folded[A, U], accumulators bool) (a, b folded[A, U], differ bool) {
	a, b = one(), other()
	apart := func(a, b *folded[A, U]) bool {
		magnitude := max(a.magnitude, b.magnitude)
		return !a.failed && !b.failed && batch.Apart(&a.result, &b.result, magnitude) && (!accumulators || batch.Apart(&a.acc, &b.acc, magnitude))
	}
	if !apart(&a, &b) {
		return a, b, false
	}
	for range checkedTries {
		c, d := one(), other()
		if !apart(&c, &d) || batch.Apart(&a.result, &c.result, a.magnitude) || batch.Apart(&b.result, &d.result, b.magnitude) {
			return a, b, false
		}
	}
	return a, b, true
}

package agg

import (
	"errors"
	"reflect"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
)

// Aggregator is a fold of your own: see engine.Aggregator.
type Aggregator[V, A, R any] interface {
	Add(acc *A, v V)
	Merge(acc *A, other A)
	Finish(acc A) R
}

var errNilAggregator = errors.New("the aggregator is nil")

// FoldFunc is [Fold] with plain functions, and the accumulator as its result. An accumulator begins as the zero value.
// The function add returns it with one more value, and merge combines two accumulators, which may be empty. Both may
// change and return their first argument:
//
//	agg.FoldFunc(&r.Longest, &p.Title,
//		func(longest int, title string) int { return max(longest, len(title)) },
//		func(a, b int) int { return max(a, b) })
func FoldFunc[V, A any](into *A, of *V, add func(acc A, value V) A, merge func(a, b A) A) Column {
	c := Fold(into, of, funcs[V, A]{add, merge})
	c.Name = "FoldFunc"
	if add == nil || merge == nil {
		c.Err = errNilFunction
	}
	return c
}

var errNilFunction = errors.New("a function is nil")

// funcs is the Aggregator of a FoldFunc.
type funcs[V, A any] struct {
	add   func(A, V) A
	merge func(A, A) A
}

func (f funcs[V, A]) Add(acc *A, v V)       { *acc = f.add(*acc, v) }
func (f funcs[V, A]) Merge(acc *A, other A) { *acc = f.merge(*acc, other) }
func (funcs[V, A]) Finish(acc A) A          { return acc }

// Fold is the result of an aggregator. Prefer [FoldFunc] unless the result differs from the accumulator.
//
// To fold whole records, pass the input itself instead of a field. Merge may get empty accumulators. The memory of an
// accumulator is counted as if it kept each value, so Add must not allocate much more than that.
func Fold[V, A, R any](into *R, of *V, with Aggregator[V, A, R]) Column {
	acc, f := reflect.TypeFor[A](), aggregate.Aggregating[V, A](with)
	c := Column{Name: "Fold", Into: field.To(into), Of: []field.Pointer{field.To(of)}, Err: fold.CheckAccumulator(acc)}
	if with == nil {
		c.Err = errNilAggregator
	}
	c.States = []fold.State{{Type: acc, Add: ofField(f.Add), Merge: f.Merge, Custom: true, Grows: 2 * int64(unsafe.Sizeof(*of))}}
	c.Finish = func(into, acc unsafe.Pointer, states []uintptr) bool {
		*(*R)(into) = with.Finish(*(*A)(unsafe.Add(acc, states[0])))
		return true
	}
	return c
}

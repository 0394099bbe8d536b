package exec

import (
	"errors"
	"unsafe"
)

// errNotRepeatable is a mistake that changes the result if a task runs again, or if a dataset is read twice.
var errNotRepeatable = errors.New("the function returns something else when it is called again for the same record, as happens when a task runs again: " +
	"it must not depend on random numbers, the time or variables that change")

// In a checked run, vectors have one record, and functions are called twice for it.

// checkRepeatable returns f. In a checked run, f must return the same both times.
func checkRepeatable(t *Task, node int, typ *Type, f Mapper) Mapper {
	if !t.Check {
		return f
	}
	h, again := newHasher(t, typ.Type), typ.Make(1).First
	return func(t *Task, in Vector, out unsafe.Pointer, texts []uintptr) (n, bytes int) {
		n, bytes = f(t, in, out, texts)
		sum := h.sumOf(out)
		t.checkUnchanged(node) // a changed slice would explain a different result
		if f(t, in, again, texts); h.sumOf(again) != sum {
			t.fail(node, errNotRepeatable)
		}
		return n, bytes
	}
}

// checkRepeatableSelector is checkRepeatable for a filter.
func checkRepeatableSelector(t *Task, node int, keep Selector) Selector {
	if !t.Check {
		return keep
	}
	return func(t *Task, in Vector, out unsafe.Pointer, rows []int32) int {
		n := keep(t, in, out, rows)
		t.checkUnchanged(node)
		if keep(t, in, out, rows) != n {
			t.fail(node, errNotRepeatable)
		}
		return n
	}
}

// checkRepeatableFeed is checkRepeatable for a function with any number of results. Their order may differ.
func checkRepeatableFeed(f *Feed, call func(rec unsafe.Pointer)) func(rec unsafe.Pointer) {
	t, to, h := f.task, f.to, newHasher(f.task, f.typ.Type)
	var sum uint64
	var again bool
	f.to = func(one Vector) bool {
		sum += h.sumOf(one.First)
		return again || to(one)
	}
	return func(rec unsafe.Pointer) {
		sum, again = 0, false
		if call(rec); f.at != inFunction {
			return
		}
		t.checkUnchanged(f.node)
		first := sum
		sum, again = 0, true
		if call(rec); sum != first {
			t.fail(f.node, errNotRepeatable)
		}
	}
}

package check

import (
	"errors"
	"unsafe"

	"fletch/engine/exec"
)

// errNotRepeatable is a mistake that changes the result if a task runs again, or if a dataset is read twice.
var errNotRepeatable = errors.New("the function returns something else when it is called again for the same record, as happens when a task runs again: " +
	"it must not depend on random numbers, the time or variables that change")

// In a checked run, vectors have one record, and functions are called twice for it.

// Mapper returns f. In a checked run, f must return the same both times.
func Mapper(t *exec.Task, node int, typ *exec.Type, f exec.Mapper) exec.Mapper {
	if !t.Check {
		return f
	}
	h, latest, again := newHasher(t, typ.Type), latestOf(t), typ.Make(1).First
	return func(t *exec.Task, in exec.Vector, out unsafe.Pointer, texts []uintptr) (n, bytes int) {
		n, bytes = f(t, in, out, texts)
		sum := h.sumOf(out)
		latest.check(t, node) // a changed slice would explain a different result
		if f(t, in, again, texts); h.sumOf(again) != sum {
			t.Fail(node, errNotRepeatable)
		}
		return n, bytes
	}
}

// Selector is Mapper for a filter.
func Selector(t *exec.Task, node int, keep exec.Selector) exec.Selector {
	if !t.Check {
		return keep
	}
	latest := latestOf(t)
	return func(t *exec.Task, in exec.Vector, out unsafe.Pointer, rows []int32) int {
		n := keep(t, in, out, rows)
		latest.check(t, node)
		if keep(t, in, out, rows) != n {
			t.Fail(node, errNotRepeatable)
		}
		return n
	}
}

// Expander is Mapper for a function with any number of results. Their order may differ.
func Expander(t *exec.Task, node int, typ *exec.Type, expand exec.Expander) exec.Expander {
	if !t.Check {
		return expand
	}
	return func(f *exec.Feed) func(rec unsafe.Pointer) {
		call, h, latest := expand(f), newHasher(t, typ.Type), latestOf(t)
		var sum uint64
		var again bool
		f.Intercept(func(to func(exec.Vector) bool) func(exec.Vector) bool {
			return func(one exec.Vector) bool {
				sum += h.sumOf(one.First)
				return again || to(one)
			}
		})
		return func(rec unsafe.Pointer) {
			sum, again = 0, false
			if call(rec); !f.Ready() {
				return
			}
			latest.check(t, node)
			first := sum
			sum, again = 0, true
			if call(rec); sum != first {
				t.Fail(node, errNotRepeatable)
			}
		}
	}
}

package agg

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
)

// List is all values, in the order of the input. A join's records have no fixed order, so after one use [Set], [Top] or
// engine.ProcessGroups with an order. To list whole records, pass the input itself instead of a field. The values of
// one key have to fit into memory.
func List[V any](into *[]V, of *V) Column {
	add := func(f aggregate.Folding) {
		for i := 0; i < len(f.Fresh); {
			i = appendRun((*[]V)(f.Acc(i)), &f, i)
		}
	}
	merge := func(list *[]V, other []V, _ bool) { *list = concat(*list, other) }
	state := fold.State{Type: reflect.TypeFor[[]V](), Add: ofField(add), Merge: aggregate.Each(merge)}
	return collection("List", into, of, state, func(list *[]V) []V { return *list })
}

// appendRun appends a value of a folding to a list, and the next ones as far as they have the same accumulator. It
// returns the number of the value after them.
func appendRun[V any](list *[]V, f *aggregate.Folding, from int) (end int) {
	at, _, values := f.Parts()
	end = from + 1
	for end < len(at) && at[end] == at[from] {
		end++
	}
	all := slices.Grow(*list, end-from)
	for i := from; i < end; i++ {
		all = append(all, *(*V)(values.At(i)))
	}
	*list = all
	return end
}

// concat joins two lists that a fold owns.
func concat[V any](list, other []V) []V {
	if len(list) == 0 {
		return other
	}
	return append(list, other...)
}

// Set is the different values, in increasing order. They are compared as keys are, and of equal ones it has the first.
// The different values of one key have to fit into memory.
func Set[V any](into *[]V, of *V) Column {
	loops, err := fold.SetOf(reflect.TypeFor[V]())
	add := func(f aggregate.Folding) {
		for i := 0; i < len(f.Fresh); {
			s := (*set[V])(f.Acc(i))
			i = appendRun(&s.Values, &f, i)
			s.limit(&loops)
		}
	}
	merge := func(s *set[V], other set[V], _ bool) {
		if len(s.Values) == 0 {
			s.Distinct = other.Distinct
		}
		s.Values = concat(s.Values, other.Values)
		s.limit(&loops)
	}
	state := fold.State{Type: reflect.TypeFor[set[V]](), Add: ofField(add), Merge: aggregate.Each(merge)}
	state.Exact = loops.Exact
	c := collection("Set", into, of, state, func(s *set[V]) []V {
		s.compact(&loops)
		if len(s.Values) > 1 {
			loops.Sort(unsafe.Pointer(&s.Values[0]), len(s.Values))
		}
		return s.Values
	})
	c.Err = err
	return c
}

// collection returns a column whose state, of type S, keeps values.
func collection[V, S any](name string, into *[]V, of *V, state fold.State, values func(*S) []V) Column {
	state.Grows = 2 * int64(unsafe.Sizeof(*of))
	c := Column{Name: name, Into: field.To(into), Of: []field.Pointer{field.To(of)}, States: []fold.State{state}}
	c.Finish = func(into, acc unsafe.Pointer, states []uintptr) bool {
		all := values((*S)(unsafe.Add(acc, states[0])))
		if all == nil {
			all = []V{} // which files show as an empty list, and not as null
		}
		*(*[]V)(into) = all
		return true
	}
	return c
}

// set is the accumulator of Set. A slice crosses the shuffle much faster than a map, and can hold any type.
// Adding to it touches only its end, and the duplicates are removed from time to time.
type set[V any] struct {
	Values []V
	// Distinct is how many of the first values are known to differ.
	Distinct int
}

// minNew is how many new values a set collects at least before it removes duplicates.
const minNew = 32

// limit removes the duplicates if they may be most of the values.
func (s *set[V]) limit(loops *fold.Set) {
	if len(s.Values) >= 2*s.Distinct+minNew {
		s.compact(loops)
	}
}

// compact keeps the first of equal values.
func (s *set[V]) compact(loops *fold.Set) {
	if len(s.Values) > s.Distinct {
		s.Distinct = loops.Distinct(unsafe.Pointer(&s.Values[0]), len(s.Values))
		s.Values = slices.Delete(s.Values, s.Distinct, len(s.Values))
	}
}

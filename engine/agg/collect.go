package agg

import (
	"reflect"
	"sort"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
)

// List is all values, in the order of the input. A join's records have no fixed order, so after one use [Set], [Top] or
// engine.ProcessGroups with an order. To list whole records, pass the input itself instead of a field. The values of
// one key have to fit into memory.
func List[V any](into *[]V, of *V) Column {
	add := func(list *[]V, value V, _ bool) { *list = append(*list, value) }
	merge := func(list *[]V, other []V, _ bool) { *list = append(*list, other...) }
	state := fold.State{Type: reflect.TypeFor[[]V](), Add: ofField(aggregate.Each(add)), Merge: aggregate.Each(merge)}
	return collection("List", into, of, state, func(list *[]V) []V { return *list })
}

// Set is the different values, in increasing order. They are compared as keys are, and of equal ones it has the first.
// The different values of one key have to fit into memory.
func Set[V any](into *[]V, of *V) Column {
	order, err := fold.OrderOf(reflect.TypeFor[V]())
	add := func(f aggregate.Folding) {
		before := order.NewBefore()
		for i := range f.Fresh {
			(*set[V])(f.Acc(i)).add((*V)(f.Value(i)), before)
		}
	}
	merge := func(f aggregate.Folding) {
		before := order.NewBefore()
		for i := range f.Fresh {
			others := (*set[V])(f.Value(i)).Values
			for k := range others {
				(*set[V])(f.Acc(i)).add(&others[k], before)
			}
		}
	}
	state := fold.State{Type: reflect.TypeFor[set[V]](), Add: ofField(add), Merge: merge, Exact: order.Exact}
	c := collection("Set", into, of, state, func(s *set[V]) []V {
		s.compact(order.NewBefore())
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
type set[V any] struct {
	Values []V
	// Sorted is how many of the first values are different and in order. The others are not among those, but may repeat.
	Sorted int
}

// minUnsorted is how many new values a set collects at least before it sorts them.
const minUnsorted = 8

func (s *set[V]) add(value *V, before fold.Before) {
	v := unsafe.Pointer(value)
	at := sort.Search(s.Sorted, func(i int) bool { return !before(unsafe.Pointer(&s.Values[i]), v) })
	if at < s.Sorted && !before(v, unsafe.Pointer(&s.Values[at])) {
		return
	}
	s.Values = append(s.Values, *value)
	if len(s.Values) >= 2*s.Sorted+minUnsorted {
		s.compact(before)
	}
}

// compact sorts all values, and keeps the first of equal ones.
func (s *set[V]) compact(before fold.Before) {
	all := s.Values
	if len(all) == s.Sorted {
		return
	}
	less := func(i, k int) bool { return before(unsafe.Pointer(&all[i]), unsafe.Pointer(&all[k])) }
	sort.SliceStable(all, less)
	kept := 1
	for i := 1; i < len(all); i++ {
		if less(kept-1, i) {
			all[kept] = all[i]
			kept++
		}
	}
	clear(all[kept:])
	s.Values, s.Sorted = all[:kept], kept
}

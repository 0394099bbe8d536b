package agg

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sort"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
)

// MinBy is a field of the record in which another field, by, is smallest. Of several such records it takes the first. To get the whole
// record, pass the input itself instead of a field.
func MinBy[V any, B Ordered](into, of *V, by *B) Column { return best("MinBy", into, of, by, false) }

// MaxBy is MinBy for the greatest.
func MaxBy[V any, B Ordered](into, of *V, by *B) Column { return best("MaxBy", into, of, by, true) }

// Bottom is MinBy for the n smallest, in increasing order.
func Bottom[V any, B Ordered](into *[]V, of *V, by *B, n int) Column {
	return first("Bottom", into, of, by, n, false, false)
}

// Top is MaxBy for the n greatest, in decreasing order: agg.Top(&r.Films, &f.Title, &f.Stars, 3). Ties keep the order of the input. To order by
// several fields, use engine.GroupSorted. n is at most 10,000.
func Top[V any, B Ordered](into *[]V, of *V, by *B, n int) Column {
	return first("Top", into, of, by, n, true, false)
}

// WithTies makes a Top or a Bottom also keep all values that are tied with its last one: those whose SQL RANK is at most n. They have to fit
// into memory.
func WithTies(top Column) Column {
	if top.WithTies == nil {
		return Column{Name: "WithTies", Err: errors.New("it takes an agg.Top or an agg.Bottom")}
	}
	return top.WithTies()
}

// ranked is a value with what it is ordered by.
type ranked[V, B any] struct {
	Value V
	By    B
}

// better returns the function that reports whether a value of a type comes before another.
func better(by reflect.Type, greatest bool) func(a, b unsafe.Pointer) bool {
	before := fold.Of(by).Before
	if greatest {
		return func(a, b unsafe.Pointer) bool { return before(b, a) }
	}
	return before
}

//go:noinline
func best[V, B any](name string, into, of *V, by *B, greatest bool) Column {
	// Value may contain By. But stored checkpoints depend on the names of these fields, and on their size.
	type state struct {
		Value V
		By    B
		Seen  bool
	}
	beats := better(reflect.TypeFor[B](), greatest)
	add := func(f aggregate.Folding, of []uintptr) {
		for i := range f.Fresh {
			if s, by := (*state)(f.Acc(i)), unsafe.Add(f.Value(i), of[1]); !s.Seen || beats(by, unsafe.Pointer(&s.By)) {
				*s = state{*(*V)(unsafe.Add(f.Value(i), of[0])), *(*B)(by), true}
			}
		}
	}
	var zero state
	seen, fields := []uintptr{unsafe.Offsetof(zero.Seen)}, []uintptr{0, unsafe.Offsetof(zero.By)}
	merge := func(f aggregate.Folding) { fold.Present(f, seen, func(f aggregate.Folding) { add(f, fields) }) }
	selected := fold.State{Type: reflect.TypeFor[state](), Add: add, Merge: merge, Selects: true}
	return simple(name, field.To(into), selected, field.To(of), field.To(by))
}

// maxFirst limits the lists of Top and Bottom, into which values are inserted one at a time.
const maxFirst = 10_000

//go:noinline
func first[V, B any](name string, into *[]V, of *V, by *B, n int, greatest, ties bool) Column {
	type list struct {
		Best []ranked[V, B]
		// Last is the By of the last one if there are n. Most values don't beat it, and then the slice is not read, which is a cache miss.
		Last B
	}
	beats := better(reflect.TypeFor[B](), greatest)
	insert := func(l *list, value *V, by *B) {
		if len(l.Best) >= n && !beats(unsafe.Pointer(by), unsafe.Pointer(&l.Last)) {
			if ties && !beats(unsafe.Pointer(&l.Last), unsafe.Pointer(by)) {
				l.Best = append(l.Best, ranked[V, B]{*value, *by})
			}
			return
		}
		if l.Best == nil {
			l.Best = make([]ranked[V, B], 0, min(n, 2))
		}
		at := sort.Search(len(l.Best), func(i int) bool { return beats(unsafe.Pointer(by), unsafe.Pointer(&l.Best[i].By)) })
		if len(l.Best) >= n && (!ties || at == n-1 || beats(unsafe.Pointer(&l.Best[n-2].By), unsafe.Pointer(&l.Last))) {
			l.Best = l.Best[:n-1]
		}
		l.Best = slices.Insert(l.Best, at, ranked[V, B]{*value, *by})
		l.Last = l.Best[len(l.Best)-1].By
	}
	state := fold.State{Type: reflect.TypeFor[list](), Grows: 2 * int64(unsafe.Sizeof(ranked[V, B]{})), Add: func(f aggregate.Folding, of []uintptr) {
		for i := range f.Fresh {
			insert((*list)(f.Acc(i)), (*V)(unsafe.Add(f.Value(i), of[0])), (*B)(unsafe.Add(f.Value(i), of[1])))
		}
	}, Merge: func(f aggregate.Folding) {
		for i := range f.Fresh {
			for k, other := 0, (*list)(f.Value(i)).Best; k < len(other); k++ {
				insert((*list)(f.Acc(i)), &other[k].Value, &other[k].By)
			}
		}
	}}
	c := Column{Name: name, Parameter: float64(n), Into: field.To(into), Of: []field.Pointer{field.To(of), field.To(by)}, States: []fold.State{state}}
	c.Finish = func(into, acc unsafe.Pointer, states []uintptr) bool {
		l := (*list)(unsafe.Add(acc, states[0])).Best
		values := make([]V, len(l))
		for i := range l {
			values[i] = l[i].Value
		}
		*(*[]V)(into) = values
		return true
	}
	c.WithTies = func() Column { return first(name+" with ties", into, of, by, n, greatest, true) }
	if n < 1 || n > maxFirst {
		c.Err = fmt.Errorf("the number of values is %d: it must be from 1 to %d; for more, use engine.GroupSorted", n, maxFirst)
	}
	return c
}

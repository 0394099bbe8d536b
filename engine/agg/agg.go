// Package agg has the columns of engine.Summarize. Each function takes the address of a field of the result, and then those of the fields of
// the input that it is computed from:
//
//	engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{
//			agg.Key(&r.Country, &s.Country),
//			agg.Sum(&r.Revenue, &s.Total),
//			agg.Median(&r.Typical, &s.Total),
//		}
//	})
//
// # Absent values
//
// To aggregate an Optional, name the value inside: agg.Mean(&r.Age, &p.Age.Value). Records without a value are skipped, as SQL skips
// nulls. If there are no values, a result is zero, or NaN for those that divide. Name the value inside an Optional of the result, and it is
// absent instead: agg.Max(&r.Oldest.Value, &p.Age.Value).
//
// # Cost
//
// Each task folds its records by key, and moves only the accumulators. CountDistinct moves each different value of a key, and Median and
// Quantile move all values. They spill what does not fit into memory. Package sketch has approximations that move less.
package agg

import (
	"cmp"
	"errors"
	"reflect"
	"time"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/layout"
)

// Column says how one field of a result is computed. Make it with a function of this package or of sketch: its fields are not an API.
type Column = fold.Column

// Columns are all columns of a result.
type Columns = []Column

type decimals interface {
	decimal.Decimal[decimal.Places0] | decimal.Decimal[decimal.Places2] | decimal.Decimal[decimal.Places3] |
		decimal.Decimal[decimal.Places4] | decimal.Decimal[decimal.Places6] | decimal.Decimal[decimal.Places8]
}

// Number is the constraint for integers, floats, durations, and decimals with the places that package engine declares.
type Number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64 | decimals
}

// Ordered is the constraint for numbers, strings, dates and times. NaN is greater than any number. For Min and Max, -0 is less than 0.
type Ordered interface {
	cmp.Ordered | time.Time | decimals
}

// Key makes a field a part of the key. Records with equal keys make one result. Results are in the order of their keys within each part.
func Key[K any](into, of *K) Column {
	return Column{Name: "Key", Into: field.To(into), Of: []field.Pointer{field.To(of)}, Key: true}
}

// If restricts aggregates to the records for which a function of a field returns true, as SQL's FILTER does:
//
//	agg.If(&s.Status, func(status int) bool { return status >= 500 }, agg.Count(&r.Errors), agg.Mean(&r.ErrorMillis, &s.Millis))
//
// To test whole records, pass the input itself instead of a field. The condition is false for the value inside an empty Optional.
// The function must use only its parameters: the pointers around it are placeholders, and reading one fails the job.
func If[V any](of *V, test func(V) bool, aggregates ...Column) Column {
	test = clone.Argument(test)
	c := Column{Name: "If", Of: []field.Pointer{field.To(of)}, Then: aggregates, If: func(v unsafe.Pointer) bool { return test(*(*V)(v)) }}
	if test == nil || len(aggregates) == 0 {
		c.Err = errIncompleteIf
	}
	return c
}

var errIncompleteIf = errors.New("it needs a function and at least one aggregate")

// Count is the number of records.
func Count(into *int64) Column {
	c := simple("Count", field.To(into), fold.Count)
	c.Bounded = true
	return c
}

// CountPresent is the number of records in which an Optional has a value: agg.CountPresent(&r.Rated, &film.Stars.Value).
func CountPresent[V any](into *int64, of *V) Column {
	c := simple("CountPresent", field.To(into), fold.Count, field.To(of))
	c.NeedsOptional = true
	return c
}

// CountDistinct is the exact number of different values. If it is given an Optional instead of the value inside, being absent counts as one.
func CountDistinct[V any](into *int64, of *V) Column {
	state := fold.State{Name: "distinct", Type: fold.Count.Type, Merge: fold.Count.Merge, Exact: true, Distinct: true}
	return simple("CountDistinct", field.To(into), state, field.To(of))
}

// Sum is the sum of the values. It fails the job if V overflows, even in a partial sum. Values of float32 are added as
// float64, and only the result is rounded. If int64 overflows, use engine.Decimal[engine.Places0].
func Sum[V Number](into, of *V) Column { return sum(field.To(into), field.To(of)) }

func sum(into, of field.Pointer) Column {
	f := fold.SumOf(of.Type)
	state := fold.State{Name: fold.SumName, Type: f.Acc, Add: ofField(f.Add), Merge: f.Merge, Exact: f.Exact}
	finish := func(into, acc unsafe.Pointer, states []uintptr) bool {
		f.Finish(into, unsafe.Add(acc, states[0]))
		return true
	}
	return Column{Name: "Sum", Into: into, Of: []field.Pointer{of}, States: []fold.State{state}, Finish: finish}
}

// Min is the smallest value.
func Min[V Ordered](into, of *V) Column {
	return extreme("Min", field.To(into), field.To(of), fold.Of(reflect.TypeFor[V]()).Min)
}

// Max is the greatest value.
func Max[V Ordered](into, of *V) Column {
	return extreme("Max", field.To(into), field.To(of), fold.Of(reflect.TypeFor[V]()).Max)
}

// extreme returns a column whose state is a value and whether there is one. A key may have records before its first value.
func extreme(name string, into, of field.Pointer, keep aggregate.Folder) Column {
	typ := fold.StructOf(of.Type, reflect.TypeFor[bool]())
	seen := []uintptr{typ.Field(1).Offset}
	add := func(f aggregate.Folding) {
		if !anyUnseen(&f, seen[0]) {
			keep(f)
			return
		}
		first := make([]bool, len(f.Fresh))
		for i := range first {
			flag := (*bool)(unsafe.Add(f.Acc(i), seen[0]))
			first[i], *flag = !*flag, true
		}
		f.Fresh = first
		keep(f)
	}
	merge := func(f aggregate.Folding) { fold.Present(f, seen, add) }
	state := fold.State{Name: name, Type: typ, Add: ofField(add), Merge: merge, Exact: true, Selects: true}
	c := simple(name, into, state, of)
	c.Bounded = of.Type.Kind() != reflect.String && !fold.Of(of.Type).Inexact // bounds may cut strings off, and leave out NaN
	return c
}

// anyUnseen reports whether the flag at an offset of one of the accumulators is not set.
func anyUnseen(f *aggregate.Folding, flag uintptr) bool {
	for i := range f.Fresh {
		if !*(*bool)(unsafe.Add(f.Acc(i), flag)) {
			return true
		}
	}
	return false
}

// simple returns a column whose result is the beginning of its state.
func simple(name string, into field.Pointer, state fold.State, of ...field.Pointer) Column {
	result := layout.Of(into.Type)
	return Column{Name: name, Into: into, Of: of, States: []fold.State{state}, Finish: func(into, acc unsafe.Pointer, states []uintptr) bool {
		result.Copy(into, unsafe.Add(acc, states[0]))
		return true
	}}
}

// ofField returns the fold of records that folds the column's first field.
func ofField(add aggregate.Folder) func(aggregate.Folding, []uintptr) {
	return func(f aggregate.Folding, of []uintptr) { add(f.Fields(0, of[0])) }
}

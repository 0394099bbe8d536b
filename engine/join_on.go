package engine

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/internal/field"
)

// Match is the condition of a join: fields of two records that must be equal. See Equal.
type Match struct{ pairs [][2]field.Pointer }

// Equal is the condition that a field of the left record equals a field of the right one. Fields are equal as keys are, so two Optionals
// without a value are equal. To make them match nothing, as SQL's nulls, name the value inside: Equal(&o.Customer.Value, &c.ID).
func Equal[K any](left, right *K) Match {
	return Match{[][2]field.Pointer{{field.To(left), field.To(right)}}}
}

// And is the condition that both conditions hold.
func (m Match) And(other Match) Match { return Match{slices.Concat(m.pairs, other.pairs)} }

// JoinOn calls result with each record of left and each record of right that matches it:
//
//	sales := engine.JoinOn(orders, customers,
//		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.ID) },
//		func(o order, c customer) sale { return sale{c.Country, o.Total} })
//
// The function on only names fields. It is called once, with placeholders. To join by a computed key, Map the records first.
//
// In each partition, the smaller input is held in memory while the other one streams past it. If neither fits, both are spilled in buckets
// that do. If one input is small as a whole, each process builds one table from it, and the other input is not shuffled. Records that can't
// match are dropped early, if possible before they are read, so a Filter before the join may not see them. A key may have any number of
// records in both inputs. The result of any join has no defined order.
func JoinOn[L, R, U any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, result func(L, R) U) Dataset[U] {
	return Dataset[U]{d: matching(left, right, on, result != nil).join("JoinOn", innerJoin, reflect.TypeFor[U](), func(out, l, r unsafe.Pointer) {
		*(*U)(out) = result(*(*L)(l), *(*R)(r))
	})}
}

// LeftJoinOn is JoinOn that also calls result with each record of left that has no match.
func LeftJoinOn[L, R, U any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, result func(L, Optional[R]) U) Dataset[U] {
	return Dataset[U]{d: matching(left, right, on, result != nil).join("LeftJoinOn", leftJoin, reflect.TypeFor[U](), func(out, l, r unsafe.Pointer) {
		*(*U)(out) = result(*(*L)(l), optional[R](r))
	})}
}

// FullJoinOn is JoinOn that also calls result with each record of either input that has no match.
func FullJoinOn[L, R, U any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, result func(Optional[L], Optional[R]) U) Dataset[U] {
	return Dataset[U]{d: matching(left, right, on, result != nil).join("FullJoinOn", fullJoin, reflect.TypeFor[U](), func(out, l, r unsafe.Pointer) {
		*(*U)(out) = result(optional[L](l), optional[R](r))
	})}
}

// SemiJoinOn returns each record of left that has a match in right, once. See JoinOn.
func SemiJoinOn[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match) Dataset[L] {
	return Dataset[L]{d: matching(left, right, on, true).join("SemiJoinOn", semiJoin, reflect.TypeFor[L](), nil)}
}

// AntiJoinOn returns each record of left that has no match in right. See JoinOn.
func AntiJoinOn[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match) Dataset[L] {
	return Dataset[L]{d: matching(left, right, on, true).join("AntiJoinOn", antiJoin, reflect.TypeFor[L](), nil)}
}

//go:noinline
func matching[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, hasResult bool) inputs {
	in := inputs{sides: [2]input{{dataset: left.d, records: reflect.TypeFor[L]()}, {dataset: right.d, records: reflect.TypeFor[R]()}}}
	in.findKeys(on != nil && hasResult, func(l, r unsafe.Pointer) Match { return on((*L)(l), (*R)(r)) })
	return in
}

// findKeys sets the keys of both inputs to the fields that on names, or sets in.wrong.
func (in *inputs) findKeys(isGiven bool, on func(l, r unsafe.Pointer) Match) {
	recs := [2]field.Record{field.New(in.sides[0].records), field.New(in.sides[1].records)}
	var m Match
	if in.wrong = given(isGiven); isGiven {
		in.wrong = field.Describe(func() { m = on(recs[0].Address, recs[1].Address) }, recs[:]...)
	}
	if len(m.pairs) == 0 {
		in.wrong = cmp.Or(in.wrong, errors.New("the condition is empty: return engine.Equal of two fields"))
	}
	if in.wrong != nil {
		return
	}
	for n, pair := range m.pairs {
		if recs[1].Has(pair[0]) || !recs[0].Has(pair[0]) && recs[0].Has(pair[1]) {
			pair[0], pair[1] = pair[1], pair[0]
		}
		for i, p := range pair {
			place, err := recs[i].Find(p)
			if err != nil && recs[i].Has(p) {
				in.wrong = fmt.Errorf("engine.Equal %d of the condition: %w", n+1, err)
				return
			}
			if err != nil {
				in.wrong = fmt.Errorf("engine.Equal %d of the condition needs a field of each record, and has none of the %s one (to compare with a constant, use a Filter): %w",
					n+1, [...]string{"left", "right"}[i], err)
				return
			}
			side := &in.sides[i]
			side.key, side.valid = append(side.key, place.KeyField), append(side.valid, place.Valid...)
		}
	}
}

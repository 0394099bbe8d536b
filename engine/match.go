package engine

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/join"
	"fletch/internal/base/data/clone"
)

// Match is the condition of a join: at least one Equal, and any number of If, combined by And.
type Match struct{ terms []term }

// term is a condition on a field of each record.
type term struct {
	fields [2]field.Pointer
	test   func(a, b unsafe.Pointer) bool // nil if they must be equal
	wrong  error
}

func (t term) name() string {
	if t.test != nil {
		return "If"
	}
	return "Equal"
}

// Equal is the condition that a field of the left record equals a field of the right one. Fields are equal as keys are, so two Optionals
// without a value are equal. To make them match nothing, as SQL's nulls, name the value inside: Equal(&o.Customer.Value, &c.ID).
func Equal[K any](left, right *K) Match {
	return Match{[]term{{fields: [2]field.Pointer{field.To(left), field.To(right)}}}}
}

// If is the condition that a function of a field of each record returns true. To test whole records, pass these instead of fields:
//
//	engine.Equal(&s.Product, &p.Product).And(engine.If(s, p, func(s sale, p price) bool { return p.From <= s.Day && s.Day < p.Until }))
//
// As in SQL's ON, it decides what counts as a match, so an outer join keeps a record for which it is never true. It is false if a field is the
// value inside an empty Optional. The function may be called for each pair of records with equal keys.
// The function must use only its parameters: the pointers around it are placeholders, and reading one fails the job.
func If[L, R any](left *L, right *R, test func(L, R) bool) Match {
	test = clone.Arguments(test)
	untyped := func(l, r unsafe.Pointer) bool { return test(*(*L)(l), *(*R)(r)) }
	return Match{[]term{{[2]field.Pointer{field.To(left), field.To(right)}, untyped, given(test != nil)}}}
}

// And is the condition that both conditions hold.
func (m Match) And(other Match) Match { return Match{slices.Concat(m.terms, other.terms)} }

//go:noinline
func matching[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, hasResult bool) inputs {
	in := inputs{sides: [2]input{{dataset: left.d, records: reflect.TypeFor[L]()}, {dataset: right.d, records: reflect.TypeFor[R]()}}}
	if in.wrong = given(on != nil && hasResult); in.wrong == nil {
		in.findKeys(func(l, r unsafe.Pointer) Match { return on((*L)(l), (*R)(r)) })
	}
	return in
}

const joinAdvice = "to test values, use engine.If(l, r, func(l %v, r %v) bool { ... }); " +
	"to choose or compute a key, use a Map before the join"

// findKeys sets the keys of both inputs to the fields that on names in two placeholders, or sets in.wrong.
func (in *inputs) findKeys(on func(left, right unsafe.Pointer) Match) {
	left, right := in.sides[0].records, in.sides[1].records
	recs := [2]field.Record(field.Placeholders(left, right))
	var m Match
	advice := fmt.Sprintf(joinAdvice, inJob(left), inJob(right))
	in.wrong = field.Describe(func() { m = on(recs[0].Address, recs[1].Address) }, advice)
	if len(m.terms) == 0 {
		in.wrong = cmp.Or(in.wrong, errors.New("the condition is empty: return engine.Equal of two fields"))
	}
	for n := 0; n < len(m.terms) && in.wrong == nil; n++ {
		in.wrong = in.addTerm(recs, n, m.terms[n])
	}
	if in.sides[0].key == nil {
		in.wrong = cmp.Or(in.wrong, errors.New("the condition has no engine.Equal: add one, or use Broadcast to compare all pairs of records"))
	}
}

// addTerm adds a part of the condition to the keys, or to the residual condition.
func (in *inputs) addTerm(recs [2]field.Record, n int, t term) error {
	name, pair := t.name(), t.fields
	swapped := recs[1].Has(pair[0]) || !recs[0].Has(pair[0]) && recs[0].Has(pair[1])
	if swapped {
		pair[0], pair[1] = pair[1], pair[0]
	}
	var places [2]field.Place
	for i, p := range pair {
		var err error
		if places[i], err = recs[i].Find(p); !recs[i].Has(p) {
			return fmt.Errorf("engine.%s %d of the condition needs a field of each record, and has none of the %s one (to compare with a constant, use a Filter): %w",
				name, n+1, [...]string{"left", "right"}[i], err)
		}
		if err = cmp.Or(t.wrong, err); err != nil {
			return fmt.Errorf("engine.%s %d of the condition: %w", name, n+1, err)
		}
		if side := &in.sides[i]; t.test == nil {
			side.key, side.valid = append(side.key, places[i].KeyField), append(side.valid, places[i].Valid...)
		}
	}
	if t.test != nil {
		in.tests = append(in.tests, join.Test{Left: places[0], Right: places[1], Swapped: swapped, Call: t.test})
	}
	return nil
}

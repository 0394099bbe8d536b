package engine

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/quantile"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// partials computes a summary of which some states need all values at once. An accumulator with all values would have to fit into memory.
// So each such state is computed by operators that spill. Their records have a key, and an accumulator in which the other states are zero. A
// last aggregation merges these.
type partials struct {
	*fold.Summary
	in  dataset
	typ reflect.Type // the key, the accumulator, and room for what distinct counts are computed from
	key []batch.KeyField
	acc batch.KeyField
}

func newPartials(in dataset, s *fold.Summary) *partials {
	var keys []reflect.Type
	for _, f := range s.Key {
		keys = append(keys, f.Type)
	}
	p, keyType := &partials{Summary: s, in: in}, fold.StructOf(keys...)
	types := []reflect.Type{keyType, s.Acc}
	for _, state := range s.States {
		if state.Distinct {
			types = append(types, state.Of[0].Type, reflect.ArrayOf(len(state.Valid)+1, reflect.TypeFor[bool]()))
		}
	}
	p.typ = fold.StructOf(types...)
	for i, t := range keys {
		p.key = append(p.key, batch.KeyField{Offset: keyType.Field(i).Offset, Type: t})
	}
	p.acc = batch.KeyField{Offset: p.typ.Field(1).Offset, Type: s.Acc}
	return p
}

// keepAcc returns the aggregate.Keyed.Finish that leaves an accumulator unfinished.
func (p *partials) keepAcc() func(result, acc unsafe.Pointer) {
	acc := layout.Of(p.Acc)
	return func(result, from unsafe.Pointer) { acc.Copy(unsafe.Add(result, p.acc.Offset), from) }
}

// all returns the records of all states. The aggregation is that of the states that have accumulators.
func (p *partials) all(a aggregation) dataset {
	var parts []dataset
	if slices.ContainsFunc(p.States, func(s fold.Placed) bool { return s.Add != nil }) {
		a.op, a.out = "Summarize.folds", p.typ
		parts = append(parts, p.in.aggregate(a, &aggregate.Keyed{
			Key: p.Key, Value: batch.KeyField{Type: p.in.typ.Type}, OutKey: p.key, Finish: p.keepAcc(),
		}, []Option{Unordered()}))
	}
	for i, s := range p.States {
		sameValues := func(o fold.Placed) bool {
			return o.Add == nil && !o.Distinct && o.Of[0] == s.Of[0] && slices.Equal(o.Valid, s.Valid)
		}
		switch {
		case s.Add != nil:
		case s.Distinct:
			parts = append(parts, p.distinct(i, p.in, slices.Concat(p.Key, distinctFields(s)), p.key))
		case slices.IndexFunc(p.States, sameValues) == i:
			parts = append(parts, p.quantiles(slices.DeleteFunc(slices.Clone(p.States), func(o fold.Placed) bool { return !sameValues(o) })))
		}
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return union("Summarize.union", p.typ, parts)
}

// distinctFields returns the value that a state counts, and the flags of its Optionals.
func distinctFields(s fold.Placed) []batch.KeyField {
	fields := []batch.KeyField{s.Of[0]}
	for _, offset := range s.Valid {
		fields = append(fields, batch.KeyField{Offset: offset, Type: reflect.TypeFor[bool]()})
	}
	return fields
}

// kept returns the state of a distinct count, with the places that its value and flags have in p.typ.
func (p *partials) kept(state int) fold.Placed {
	s, spare := p.States[state], 2
	for _, earlier := range p.States[:state] {
		if earlier.Distinct {
			spare += 2
		}
	}
	s.Of, s.Valid = []batch.KeyField{{Offset: p.typ.Field(spare).Offset, Type: s.Of[0].Type}}, slices.Clone(s.Valid)
	for i := range s.Valid {
		s.Valid[i] = p.typ.Field(spare+1).Offset + uintptr(i)
	}
	return s
}

// distinct returns a record with the count 1 for each key and value of a state. Pair has the key and the distinctFields of the input.
func (p *partials) distinct(state int, in dataset, pair, outKey []batch.KeyField) dataset {
	s := p.kept(state)
	a := aggregation{op: "Summarize.distinct", exact: true, fold: aggregate.DistinctFold, acc: noValue.Type, out: p.typ}
	x := &aggregate.Keyed{Key: pair, Value: noValue, OutKey: slices.Concat(outKey, distinctFields(s)), FinishNeedsKey: true}
	x.Finish = func(result, _ unsafe.Pointer) {
		if keyed.Present(result, s.Valid) {
			*(*int64)(unsafe.Add(result, p.acc.Offset+s.At)) = 1
		}
	}
	return in.aggregate(a, x, []Option{Unordered()})
}

// quantiles returns a record for each key with the quantiles of one field under one condition.
func (p *partials) quantiles(states []fold.Placed) dataset {
	of := states[0].Of[0]
	var probabilities []float64
	for _, s := range states {
		probabilities = append(probabilities, s.Quantile)
	}
	store := func(result unsafe.Pointer, quantiles []float64) {
		for i, v := range quantiles {
			*(*fold.QuantileState)(unsafe.Add(result, p.acc.Offset+states[i].At)) = fold.QuantileState{Value: v, Known: true}
		}
	}
	a := aggregation{op: "Summarize.quantiles", exact: true, acc: reflect.TypeFor[quantile.Bundle](), out: p.typ}
	a.fold = quantile.Bundling(fold.Of(of.Type).Floats, of.Offset, states[0].Valid)
	a.fold.Reads = states[0].Reads()
	x := &aggregate.Keyed{Key: p.Key, Value: batch.KeyField{Type: p.in.typ.Type}, OutKey: p.key}
	out := p.in.aggregate(a, x, []Option{Unordered()})
	out.op().Repeats = false
	out.op().Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return quantile.Pull(t, src, x, probabilities, store, to)
	}
	return out
}

package engine

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/agg"
	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/aggregate"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/quantile"
)

// Summarize computes several aggregates in one pass, as SQL's GROUP BY does. It returns a record for each key, or exactly one record if there
// are no keys:
//
//	reports := engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Count(&r.Sales), agg.Sum(&r.Revenue, &s.Total)}
//	})
//
// The function only names fields. It is called once, with placeholders, and must name each field of the result. To aggregate a computed
// value, Map the records first. Package agg has the aggregates.
func Summarize[T, R any](in Dataset[T], columns func(in *T, result *R) agg.Columns, opts ...Option) Dataset[R] {
	describe := func(in, result unsafe.Pointer) agg.Columns { return columns((*T)(in), (*R)(result)) }
	return Dataset[R]{d: in.d.summarize(reflect.TypeFor[T](), reflect.TypeFor[R](), columns != nil, describe, opts)}
}

func (in dataset) summarize(records, result reflect.Type, isGiven bool, describe func(in, result unsafe.Pointer) agg.Columns, opts []Option) dataset {
	from, to := field.New(records), field.New(result)
	var columns agg.Columns
	var s *fold.Summary
	err := given(isGiven)
	if err == nil {
		err = field.Describe(func() { columns = describe(from.Address, to.Address) }, from, to)
	}
	if err == nil {
		s, err = fold.NewSummary(from, to, columns)
	}
	if err != nil || in.typ == nil {
		return in.aggregate(aggregation{op: "Summarize", wrong: err, acc: noValue.Type, out: result}, new(aggregate.Keyed), nil)
	}
	if s.Conditions != nil {
		if in = in.flagged(s.Conditions); in.typ == nil {
			return in
		}
	}
	if s.Sets != nil {
		return in.groupingSets(s, result, opts)
	}
	return in.summary(s, result, opts)
}

// flagged returns the records, each followed by the results of the conditions.
func (in dataset) flagged(conditions []fold.Condition) dataset {
	types := append([]reflect.Type{in.typ.Type}, slices.Repeat([]reflect.Type{reflect.TypeFor[bool]()}, len(conditions))...)
	typ := fold.StructOf(types...)
	return in.mapTo("Summarize.if", typ, exec.MappingRows(in.typ, typ.Size(), func(out, rec unsafe.Pointer) {
		in.typ.Copy(out, rec)
		flags := unsafe.Slice((*bool)(unsafe.Add(out, in.typ.Size)), len(conditions))
		for i := range conditions {
			c := &conditions[i]
			flags[i] = keyed.Present(out, c.Valid) && c.Test(unsafe.Add(rec, c.Offset))
		}
	}), true)
}

// summary adds the operators of a summary without grouping sets.
func (in dataset) summary(s *fold.Summary, result reflect.Type, opts []Option) dataset {
	a := aggregation{op: "Summarize", exact: s.Exact(), fold: s.Fold(), acc: s.Acc, out: result}
	if a.fold.Custom = s.Custom(); a.fold.Custom != nil {
		a.must = mergeMust
	}
	x := &aggregate.Keyed{Key: s.Key, Value: batch.KeyField{Type: in.typ.Type}, OutKey: s.OutKey, Finish: s.Finish, Total: len(s.Key) == 0}
	if slices.ContainsFunc(s.States, func(p fold.Placed) bool { return p.Add == nil }) {
		p := newPartials(in, s)
		in, x.Key, x.Value = p.all(a), p.key, p.acc
		a.fold, a.must = aggregate.Fold{Add: s.Merge, Merge: s.Merge}, ""
	}
	return in.aggregate(a, x, opts).withOptions(s.Signature)
}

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
	spare := 2 // the next field of p.typ for a distinct count
	for i, s := range p.States {
		sameValues := func(o fold.Placed) bool { return o.Add == nil && !o.Distinct && o.Of[0] == s.Of[0] }
		switch {
		case s.Add != nil:
		case s.Distinct:
			parts = append(parts, p.distinct(s, p.typ.Field(spare).Offset, p.typ.Field(spare+1).Offset))
			spare += 2
		case slices.IndexFunc(p.States, sameValues) == i:
			parts = append(parts, p.quantiles(slices.DeleteFunc(slices.Clone(p.States), func(o fold.Placed) bool { return !sameValues(o) })))
		}
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return union("Summarize.union", p.typ, parts)
}

// distinct returns a record with the count 1 for each key and value. The value and its Optionals' flags go to the given offsets.
func (p *partials) distinct(s fold.Placed, value, flags uintptr) dataset {
	key, outKey := append(slices.Clip(p.Key), s.Of[0]), append(slices.Clip(p.key), batch.KeyField{Offset: value, Type: s.Of[0].Type})
	var valid []uintptr
	for i, offset := range s.Valid {
		flag := reflect.TypeFor[bool]()
		valid = append(valid, flags+uintptr(i))
		key, outKey = append(key, batch.KeyField{Offset: offset, Type: flag}), append(outKey, batch.KeyField{Offset: valid[i], Type: flag})
	}
	a := aggregation{op: "Summarize.distinct", exact: true, fold: aggregate.DistinctFold, acc: noValue.Type, out: p.typ}
	return p.in.aggregate(a, &aggregate.Keyed{Key: key, Value: noValue, OutKey: outKey, Finish: func(result, _ unsafe.Pointer) {
		if keyed.Present(result, valid) {
			*(*int64)(unsafe.Add(result, p.acc.Offset+s.At)) = 1
		}
	}}, []Option{Unordered()})
}

// quantiles returns a record for each key with the quantiles of one field.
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
	x := &aggregate.Keyed{Key: p.Key, Value: batch.KeyField{Type: p.in.typ.Type}, OutKey: p.key}
	out := p.in.aggregate(a, x, []Option{Unordered()})
	out.op().Repeats = false
	out.op().Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return quantile.Pull(t, src, x, probabilities, store, to)
	}
	return out
}

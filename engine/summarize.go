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
)

// Summarize computes several aggregates in one pass, as SQL's GROUP BY does. It returns a record for each key, or exactly one record if there
// are no keys:
//
//	reports := engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Count(&r.Sales), agg.Sum(&r.Revenue, &s.Total)}
//	})
//
// The function only names fields. It is called once, with empty records, and must set each field of the result. To aggregate a computed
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
		err = field.Describe(func() { columns = describe(from.Address, to.Address) })
	}
	if err == nil {
		s, err = fold.NewSummary(from, to, columns)
	}
	if err != nil || in.typ == nil {
		return in.aggregate(aggregation{op: "Summarize", wrong: err, acc: noValue.Type, out: result}, new(exec.Keyed), nil)
	}
	a := aggregation{op: "Summarize", exact: s.Exact(), fold: s.Fold(), acc: s.Acc, out: result}
	if a.fold.Custom = s.Custom(); a.fold.Custom != nil {
		a.must = mergeMust
	}
	x := &exec.Keyed{Key: s.Key, Value: batch.KeyField{Type: records}, OutKey: s.OutKey, Finish: s.Finish, Total: len(s.Key) == 0}
	if slices.ContainsFunc(s.States, func(p fold.Placed) bool { return p.Add == nil }) {
		p := newPartials(in, s)
		in, x.Key, x.Value = p.all(a), p.key, p.acc
		a.fold, a.must = exec.Fold{Add: s.Merge, Merge: s.Merge}, ""
	}
	return in.aggregate(a, x, opts)
}

// partials computes a summary of which some states need all values at once. An accumulator with all values would have to fit into memory.
// So each such state is computed by operators that spill. Their records have a key, and an accumulator in which the other states are zero. A
// last aggregation merges these.
type partials struct {
	*fold.Summary
	in      dataset
	keyType reflect.Type
	typ     reflect.Type // the key, the accumulator, and room for what distinct counts are computed from
	key     []batch.KeyField
	acc     batch.KeyField
}

func newPartials(in dataset, s *fold.Summary) *partials {
	var keys []reflect.Type
	for _, f := range s.Key {
		keys = append(keys, f.Type)
	}
	p := &partials{Summary: s, in: in, keyType: fold.StructOf(keys...)}
	if len(keys) == 0 {
		p.keyType = reflect.TypeFor[bool]() // a group needs a key
	}
	types := []reflect.Type{p.keyType, s.Acc}
	for _, state := range s.States {
		if state.Distinct {
			types = append(types, state.Of[0].Type, reflect.ArrayOf(len(state.Valid)+1, reflect.TypeFor[bool]()))
		}
	}
	p.typ = fold.StructOf(types...)
	for i, t := range keys {
		p.key = append(p.key, batch.KeyField{Offset: p.keyType.Field(i).Offset, Type: t})
	}
	p.acc = batch.KeyField{Offset: p.typ.Field(1).Offset, Type: s.Acc}
	return p
}

// all returns the records of all states. The aggregation is that of the states that have accumulators.
func (p *partials) all(a aggregation) dataset {
	var parts []dataset
	if slices.ContainsFunc(p.States, func(s fold.Placed) bool { return s.Add != nil }) {
		a.op, a.out = "Summarize.folds", p.typ
		acc := layout.Of(p.Acc)
		parts = append(parts, p.in.aggregate(a, &exec.Keyed{
			Key: p.Key, Value: batch.KeyField{Type: p.in.typ.Type}, OutKey: p.key,
			Finish: func(result, from unsafe.Pointer) { acc.Copy(unsafe.Add(result, p.acc.Offset), from) },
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
	a := aggregation{op: "Summarize.distinct", exact: true, fold: exec.DistinctFold, acc: noValue.Type, out: p.typ}
	return p.in.aggregate(a, &exec.Keyed{Key: key, Value: noValue, OutKey: outKey, Finish: func(result, _ unsafe.Pointer) {
		if fold.Has(result, valid) {
			*(*int64)(unsafe.Add(result, p.acc.Offset+s.At)) = 1
		}
	}}, []Option{Unordered()})
}

// quantiles returns a record for each key with the quantiles of one field.
func (p *partials) quantiles(states []fold.Placed) dataset {
	in, of, valid := p.in, states[0].Of[0], states[0].Valid
	if valid != nil {
		in = in.filter("Summarize.present", in.typ.Type, exec.SelectingAt(in.typ, func(rec unsafe.Pointer) bool { return fold.Has(rec, valid) }), true)
	}
	kv, key := fold.StructOf(p.keyType, reflect.TypeFor[float64]()), layout.Of(p.keyType)
	in = in.mapTo("Summarize.values", kv, p.valuesOf(of, kv), true)
	var probabilities []float64
	for _, s := range states {
		probabilities = append(probabilities, s.Quantile)
	}
	return in.group("Summarize.quantiles", kv, p.typ, func(feed *exec.Feed) func(unsafe.Pointer, exec.Values, exec.Values) {
		q, result := exec.NewQuantiles(feed, probabilities), reflect.New(p.typ).UnsafePointer()
		return func(k unsafe.Pointer, values, _ exec.Values) {
			key.Copy(result, k)
			for i, v := range q.Of(values) {
				*(*fold.QuantileState)(unsafe.Add(result, p.acc.Offset+states[i].At)) = fold.QuantileState{Value: v, Known: true}
			}
			feed.Add(result)
		}
	}, nil, []Option{Unordered()})
}

// valuesOf returns the Mapper that makes a KV of each record's key and of a field as a float.
func (p *partials) valuesOf(of batch.KeyField, kv reflect.Type) exec.Mapper {
	var keys []*layout.Layout
	for _, f := range p.Key {
		keys = append(keys, layout.Of(f.Type))
	}
	floats, size, value := fold.Of(of.Type).Floats, p.in.typ.Size, kv.Field(1).Offset
	return func(_ *exec.Task, in exec.Vector, out unsafe.Pointer, _ []uintptr) (n, bytes int) {
		from, to, n := layout.Values{First: in.First, Stride: size}, layout.Values{First: out, Stride: kv.Size()}, len(in.Rows)
		for k, key := range keys {
			key.CopyEach(to.Field(p.key[k].Offset), from.Field(p.Key[k].Offset), n)
		}
		values := make([]float64, n)
		floats(values, from.Field(of.Offset))
		for i, v := range values {
			*(*float64)(unsafe.Add(to.At(i), value)) = v
		}
		return n, 0 // the keys are views of the input
	}
}

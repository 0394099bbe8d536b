package engine

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/join"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/plan"
)

// Joined holds the values of two records with the same key, one from each input. Only [Join] and the other older joins return it.
type Joined[L, R any] struct {
	Left  L `fletch:"left"`
	Right R `fletch:"right"`
}

// Join returns each record of left with each record of right that has the same key. Keys are equal as in any keyed operator: NaN equals
// itself, -0 equals 0, and two Optionals without a value are equal, while SQL's nulls match nothing.
//
// In each partition, the smaller input is held in memory while the other one streams past it. If neither fits, both are spilled in buckets that do. If
// one input turns out to be small as a whole, each process builds one hash table from it, and the other input is not shuffled for the join.
// A key may have any number of records in both inputs. The result of any join has no defined order.
//
// Join is the older form, and keeps working. In new code, use [JoinOn], which needs no KeyBy and lets a Parquet reader skip rows:
//
//	engine.JoinOn(orders, customers,
//		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.ID) },
//		func(o order, c customer) sale { return sale{c.Country, o.Total} })
func Join[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[V, W]]] {
	type result = KV[K, Joined[V, W]]
	return Dataset[result]{d: pairs(left, right).join("Join", innerJoin, reflect.TypeFor[result](), func(out, l, r unsafe.Pointer) {
		o := (*result)(out)
		o.Key, o.Value.Left, o.Value.Right = *(*K)(l), (*KV[K, V])(l).Value, (*KV[K, W])(r).Value
	})}
}

// LeftJoin is Join plus the records of left whose key is not in right.
//
// LeftJoin is the older form, and keeps working. In new code, call [LeftJoinOn] with (left, right, on, result), where on names the key
// fields with [Equal], and result takes a left record and an Optional right one.
func LeftJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[V, Optional[W]]]] {
	type result = KV[K, Joined[V, Optional[W]]]
	return Dataset[result]{d: pairs(left, right).join("LeftJoin", leftJoin, reflect.TypeFor[result](), func(out, l, r unsafe.Pointer) {
		o := (*result)(out)
		o.Key, o.Value.Left, o.Value.Right = *(*K)(l), (*KV[K, V])(l).Value, optionalValue[K, W](r)
	})}
}

// RightJoin is Join plus the records of right whose key is not in left.
//
// RightJoin is the older form, and keeps working. In new code, swap the inputs: call [LeftJoinOn] with (right, left, on, result), where on
// names the key fields with [Equal], and result takes a right record and an Optional left one.
func RightJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[Optional[V], W]]] {
	type result = KV[K, Joined[Optional[V], W]]
	return Dataset[result]{d: pairs(left, right).join("RightJoin", rightJoin, reflect.TypeFor[result](), func(out, l, r unsafe.Pointer) {
		o := (*result)(out)
		o.Key, o.Value.Left, o.Value.Right = *(*K)(r), optionalValue[K, V](l), (*KV[K, W])(r).Value
	})}
}

// FullJoin is Join plus the records of each input whose key is not in the other one.
//
// FullJoin is the older form, and keeps working. In new code, call [FullJoinOn] with (left, right, on, result), where on names the key
// fields with [Equal], and result takes an Optional record of each input.
func FullJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, Joined[Optional[V], Optional[W]]]] {
	type result = KV[K, Joined[Optional[V], Optional[W]]]
	return Dataset[result]{d: pairs(left, right).join("FullJoin", fullJoin, reflect.TypeFor[result](), func(out, l, r unsafe.Pointer) {
		o := (*result)(out)
		o.Key, o.Value.Left, o.Value.Right = *(*K)(cmp.Or(l, r)), optionalValue[K, V](l), optionalValue[K, W](r)
	})}
}

// SemiJoin returns each record of left whose key is in right, once.
//
// SemiJoin is the older form, and keeps working. In new code, call [SemiJoinOn] with (left, right, on), where on names the key fields with
// [Equal].
func SemiJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, V]] {
	return Dataset[KV[K, V]]{d: pairs(left, right).join("SemiJoin", semiJoin, reflect.TypeFor[KV[K, V]](), nil)}
}

// AntiJoin returns each record of left whose key is not in right.
//
// AntiJoin is the older form, and keeps working. In new code, call [AntiJoinOn] with (left, right, on), where on names the key fields with
// [Equal].
func AntiJoin[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) Dataset[KV[K, V]] {
	return Dataset[KV[K, V]]{d: pairs(left, right).join("AntiJoin", antiJoin, reflect.TypeFor[KV[K, V]](), nil)}
}

// joinKind says which records of a join make results.
type joinKind struct {
	pairs, matched bool
	alone          [2]bool
}

var (
	innerJoin = joinKind{pairs: true}
	leftJoin  = joinKind{pairs: true, alone: [2]bool{true, false}}
	rightJoin = joinKind{pairs: true, alone: [2]bool{false, true}}
	fullJoin  = joinKind{pairs: true, alone: [2]bool{true, true}}
	semiJoin  = joinKind{matched: true}
	antiJoin  = joinKind{alone: [2]bool{true, false}}
)

// optional returns the record at p, which may be nil.
func optional[T any](p unsafe.Pointer) (o Optional[T]) {
	if p != nil {
		o.Value, o.Valid = *(*T)(p), true
	}
	return o
}

// optionalValue returns the value of the KV at p, which may be nil.
func optionalValue[K, V any](p unsafe.Pointer) (o Optional[V]) {
	if p != nil {
		o.Value, o.Valid = (*KV[K, V])(p).Value, true
	}
	return o
}

// input is one of two datasets that are read together by key.
type input struct {
	dataset
	records reflect.Type
	key     []batch.KeyField
	valid   []uintptr // see keyed.Side
}

type inputs struct {
	sides [2]input
	keyed bool  // the records are KVs, and so are the results
	wrong error // why there are no keys

	tests []join.Test
}

func pairsOf(left, right dataset, leftKV, rightKV reflect.Type) inputs {
	return inputs{keyed: true, sides: [2]input{{left, leftKV, keyOf(leftKV), nil}, {right, rightKV, keyOf(rightKV), nil}}}
}

func pairs[K, V, W any](left Dataset[KV[K, V]], right Dataset[KV[K, W]]) inputs {
	return pairsOf(left.d, right.d, reflect.TypeFor[KV[K, V]](), reflect.TypeFor[KV[K, W]]())
}

// join adds a join. For result, see join.Operator.
func (in inputs) join(name string, kind joinKind, typ reflect.Type, result func(out, left, right unsafe.Pointer)) dataset {
	out, sides := in.addJoin(name, typ, plan.LosesOrder, []Option{Unordered()})
	if sides[0] == nil || sides[1] == nil || in.sides[1].job != out.job {
		return out // the job has an error
	}
	j := &join.Operator{Node: out.node, In: sides, Out: out.typ, Result: result, Keyed: in.keyed, Pairs: kind.pairs, Matched: kind.matched, Alone: kind.alone}
	j.RightFromSource, j.Residual = in.sides[1].fromSource(), join.ResidualOf(in.tests)
	op := out.withOptions(in.fields()).op()
	for side, exchange := range op.Inputs {
		j.Constant[side] = out.job.varies(out.node) && !out.job.varies(exchange)
	}
	j.Attach(out.job.ops)
	return out
}

// fields identifies the fields that a join compares.
func (in inputs) fields() string {
	var b strings.Builder
	b.WriteString(field.Signature(in.sides[0].key...) + field.Signature(in.sides[1].key...))
	for _, t := range in.tests {
		fmt.Fprint(&b, " if", field.Signature(t.Left.KeyField, t.Right.KeyField), t.Swapped)
	}
	return b.String()
}

// fromSource reports whether the records come from a source, without a shuffle or a side input in between.
func (in dataset) fromSource() bool {
	op := in.op()
	for op.Kind == plan.Narrow && len(op.Inputs) == 1 && len(op.Sides) == 0 {
		op = in.job.ops[op.Inputs[0]]
	}
	return op.Kind == plan.Source
}

// addJoin adds the two exchanges that bring the records of a key together, and the node that reads both. A side is nil if it has a mistake.
func (in inputs) addJoin(name string, typ reflect.Type, order plan.Order, opts []Option) (out dataset, sides [2]*keyed.Side) {
	op := &exec.Operator{Node: plan.Node{Kind: plan.Join, Op: name, Order: order}}
	for i, s := range in.sides {
		var err error
		if in.wrong == nil {
			sides[i], err = byKey(s.records, s.key, s.valid)
		}
		op.Inputs = append(op.Inputs, s.scatter(name+[...]string{".left", ".right"}[i], s.records, plan.KeepsOrder, sides[i], opts, err).node)
	}
	out = in.sides[0].job.add(op, typ, in.wrong)
	out.require(in.sides[1].job == out.job, "its two datasets belong to different jobs")
	return out, sides
}

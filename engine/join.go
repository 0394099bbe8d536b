package engine

import (
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/join"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// joinKind says which records of a join make results.
type joinKind struct {
	pairs, matched bool
	alone          [2]bool
}

var (
	innerJoin = joinKind{pairs: true}
	leftJoin  = joinKind{pairs: true, alone: [2]bool{true, false}}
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

// input is one of two datasets that are read together by key.
type input struct {
	dataset
	records reflect.Type
	key     []batch.KeyField
	valid   []uintptr // see keyed.Side
}

type inputs struct {
	sides [2]input
	wrong error // why there are no keys

	tests []join.Test
}

// join adds a join. For result, see join.Operator.
func (in inputs) join(name string, kind joinKind, typ reflect.Type, result func(out, left, right unsafe.Pointer)) dataset {
	out, sides := in.addJoin(name, typ, plan.LosesOrder, []Option{Unordered()})
	if sides[0] == nil || sides[1] == nil || in.sides[1].job != out.job {
		return out // the job has an error
	}
	j := &join.Operator{Node: out.node, In: sides, Out: out.typ, Result: result, Pairs: kind.pairs, Matched: kind.matched, Alone: kind.alone}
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
	op := &exec.Operator{Kind: plan.Join, Op: name, Order: order}
	for i, s := range in.sides {
		var err error
		if in.wrong == nil {
			sides[i], err = byKey(s.records, s.key, s.valid)
		}
		side := s.scatter(name+[...]string{".left", ".right"}[i], s.records, plan.KeepsOrder, sides[i], opts, err)
		op.Inputs = append(op.Inputs, side.keying().node)
	}
	out = in.sides[0].job.add(op, typ, in.wrong)
	out.require(in.sides[1].job == out.job, "its two datasets belong to different jobs")
	return out, sides
}

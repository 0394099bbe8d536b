package engine

import (
	"iter"
	"slices"
	"testing"

	"fletch/engine/plan"
)

// TestOrderOfOperators checks what each operator says about order.
func TestOrderOfOperators(t *testing.T) {
	type point struct{ X, Y float32 }
	job := NewJob("order")
	ints := KeyBy(Range(job, 0, 1), func(i int64) int64 { return i })
	floats := Map(ints, func(kv KV[int64, int64]) KV[int64, float64] { return Pair(kv.Key, 0.5) })
	points := Map(ints, func(kv KV[int64, int64]) KV[int64, []point] { return Pair(kv.Key, []point{{}}) })
	values := func(_ int64, in iter.Seq[int64]) iter.Seq[int64] { return in }
	key := Asc(func(kv KV[int64, int64]) int64 { return kv.Key })
	want := map[int]plan.Order{
		ints.d.node: plan.KeepsOrder, floats.d.node: plan.KeepsOrder,
		Filter(ints, func(KV[int64, int64]) bool { return true }).d.node: plan.KeepsOrder,
		Union(ints, ints).d.node:                                 plan.KeepsOrder,
		SortBy(ints, key).d.node:                                 plan.KeepsOrder,
		Sample(ints, 0.5, 1).d.node:                              plan.UsesOrder,
		Repartition(ints, 2).d.node:                              plan.UsesOrder,
		TopN(ints, 2, key).d.node:                                plan.UsesOrder,
		GroupByKey(ints, values).d.node:                          plan.UsesOrder,
		Join(ints, ints).d.node:                                  plan.LosesOrder,
		FullJoin(ints, ints).d.node:                              plan.LosesOrder,
		AntiJoin(ints, ints).d.node:                              plan.LosesOrder,
		Count(ints).d.node:                                       plan.MakesOrder,
		Distinct(floats).d.node:                                  plan.MakesOrder,
		Max(floats).d.node:                                       plan.MakesOrder,
		Sum(ints).d.node:                                         plan.MakesOrder,
		Sum(floats).d.node:                                       plan.Rounds,
		Mean(ints).d.node:                                        plan.Rounds,
		Reduce(ints, func(a, _ int64) int64 { return a }).d.node: plan.UsesOrder,
		Reduce(points, func(a, b []point) []point { return append(a, b...) }).d.node: plan.Rounds,
		CoGroup(ints, ints, func(int64, iter.Seq[int64], iter.Seq[int64]) iter.Seq[int64] {
			return slices.Values([]int64(nil))
		}).d.node: plan.UsesOrder,
	}
	for node, order := range want {
		if op := job.ops[node]; op.Order != order {
			t.Errorf("%s (%s) has order %d, want %d", op.Op, op.Site, op.Order, order)
		}
	}
	for _, op := range job.ops {
		if op.Op == "SortBy.sample" && op.Order != plan.UsesOrder {
			t.Errorf("%s has order %d", op.Op, op.Order)
		}
	}
}

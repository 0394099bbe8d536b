package engine

import (
	"context"
	"iter"
	"slices"
	"testing"

	"fletch/engine/agg"
	"fletch/internal/plan"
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
	type pair = KV[int64, int64]
	on := func(l, r *pair) Match { return Equal(&l.Key, &r.Value) }
	total := func(column func(into, of *int64) agg.Column) int {
		return Summarize(Keys(ints), func(v, r *int64) agg.Columns { return agg.Columns{column(r, v)} }).d.node
	}
	statistic := func(column func(into, of *float64) agg.Column) int {
		return Summarize(Values(floats), func(v, r *float64) agg.Columns { return agg.Columns{column(r, v)} }).d.node
	}
	answers, _ := Call(ints, func(context.Context, pair) (int, error) { return 0, nil }, CallOptions[pair]{})
	want := map[int]plan.Order{
		answers.d.node: plan.KeepsOrder,

		Keys(ints).d.node: plan.KeepsOrder, Values(ints).d.node: plan.KeepsOrder,
		MapValues(ints, func(v int64) int64 { return v }).d.node:            plan.KeepsOrder,
		MapWith(ints, ints, func(a, _ pair) pair { return a }).d.node:       plan.KeepsOrder,
		FilterWith(ints, ints, func(_, _ pair) bool { return true }).d.node: plan.KeepsOrder,

		Shuffle(ints, 1).d.node: plan.MakesOrder,

		ProcessBatch(ints, 2, func(*Task, []pair, func(int)) error { return nil }).d.node: plan.UsesOrder,
		DistinctBy(floats, func(KV[int64, float64]) int { return 0 }).d.op().Inputs[0]:    plan.UsesOrder,

		Skip(ints, 2).d.node: plan.UsesOrder, Limit(ints, 2).d.node: plan.UsesOrder, Pipe(FromSlice(job, []string{"a"}), "cat").d.node: plan.Varies,
		GroupSorted(ints, values, Asc(func(v int64) int64 { return v })).d.node: plan.UsesOrder,

		JoinOn(ints, ints, on, func(pair, pair) int { return 0 }).d.node:               plan.LosesOrder,
		LeftJoinOn(ints, ints, on, func(pair, Optional[pair]) int { return 0 }).d.node: plan.LosesOrder,
		FullJoinOn(ints, ints, on, func(_, _ Optional[pair]) int { return 0 }).d.node:  plan.LosesOrder,
		SemiJoinOn(ints, ints, on).d.node:                                              plan.LosesOrder, AntiJoinOn(ints, ints, on).d.node: plan.LosesOrder,

		total(agg.Key): plan.MakesOrder, total(agg.Sum): plan.MakesOrder,
		total(agg.CountDistinct): plan.MakesOrder, statistic(agg.Min): plan.MakesOrder, statistic(agg.Median): plan.MakesOrder,
		statistic(agg.Sum): plan.Varies, statistic(agg.Mean): plan.Varies, statistic(agg.Variance): plan.Varies,
		total(func(into, of *int64) agg.Column { return agg.MinBy(into, of, of) }):                                            plan.UsesOrder,
		Summarize(ints, func(p *pair, r *[]int64) agg.Columns { return agg.Columns{agg.Top(r, &p.Key, &p.Value, 2)} }).d.node: plan.UsesOrder,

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
		Sum(floats).d.node:                                       plan.Varies,
		Mean(ints).d.node:                                        plan.Varies,
		Reduce(ints, func(a, _ int64) int64 { return a }).d.node: plan.UsesOrder,
		Reduce(points, func(a, b []point) []point { return append(a, b...) }).d.node: plan.Varies,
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
		if op.Op == "SortBy.sample" && op.Order != plan.UsesOrder || op.Op == "Call" && op.Order != plan.Varies {
			t.Errorf("%s has order %d", op.Op, op.Order)
		}
	}
}

package engine_test

import (
	"context"
	"iter"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/internal/base/plan"
)

// nodeOf returns the node that computes a dataset.
func nodeOf[T any](t *testing.T, d engine.Dataset[T]) plan.Node {
	t.Helper()
	nodes := graphTo(t, d, plan.Location{}).Nodes
	return nodes[nodes[len(nodes)-1].Inputs[0]]
}

// TestOrderOfOperators checks what each operator says about order.
func TestOrderOfOperators(t *testing.T) {
	type point struct{ X, Y float32 }
	job := engine.NewJob("order")
	ints := engine.KeyBy(engine.Range(job, 0, 1), func(i int64) int64 { return i })
	floats := engine.Map(ints, func(kv engine.KV[int64, int64]) engine.KV[int64, float64] { return engine.Pair(kv.Key, 0.5) })
	points := engine.Map(ints, func(kv engine.KV[int64, int64]) engine.KV[int64, []point] { return engine.Pair(kv.Key, []point{{}}) })
	values := func(_ int64, in iter.Seq[int64]) iter.Seq[int64] { return in }
	key := engine.Asc(func(kv engine.KV[int64, int64]) int64 { return kv.Key })
	type pair = engine.KV[int64, int64]
	on := func(l, r *pair) engine.Match { return engine.Equal(&l.Key, &r.Value) }
	total := func(column func(into, of *int64) agg.Column) int {
		return nodeOf(t, engine.Summarize(engine.Keys(ints), func(v, r *int64) agg.Columns { return agg.Columns{column(r, v)} })).ID
	}
	statistic := func(column func(into, of *float64) agg.Column) int {
		return nodeOf(t, engine.Summarize(engine.Values(floats), func(v, r *float64) agg.Columns { return agg.Columns{column(r, v)} })).ID
	}
	answers, _ := engine.Call(ints, func(context.Context, pair) (int, error) { return 0, nil }, engine.CallOptions[pair]{})
	want := map[plan.Order][]int{
		plan.KeepsOrder: {
			nodeOf(t, answers).ID,
			nodeOf(t, engine.Keys(ints)).ID,
			nodeOf(t, engine.Values(ints)).ID,
			nodeOf(t, engine.MapValues(ints, func(v int64) int64 { return v })).ID,
			nodeOf(t, engine.MapWith(ints, ints, func(a, _ pair) pair { return a })).ID,
			nodeOf(t, engine.FilterWith(ints, ints, func(_, _ pair) bool { return true })).ID,
			nodeOf(t, ints).ID,
			nodeOf(t, floats).ID,
			nodeOf(t, engine.Filter(ints, func(engine.KV[int64, int64]) bool { return true })).ID,
			nodeOf(t, engine.Union(ints, ints)).ID,
			nodeOf(t, engine.SortBy(ints, key)).ID,
			nodeOf(t, engine.PartitionBy(ints, 2, func(pair) int { return 0 })).ID,
		},
		plan.MakesOrder: {
			nodeOf(t, engine.Shuffle(ints, 1)).ID,
			total(agg.Key),
			total(agg.Sum),
			total(agg.CountDistinct),
			nodeOf(t, engine.Summarize(ints, func(p *pair, r *[]int64) agg.Columns { return agg.Columns{agg.Set(r, &p.Key)} })).ID,
			statistic(agg.Min),
			statistic(agg.Median),
			nodeOf(t, engine.Count(ints)).ID,
			nodeOf(t, engine.Distinct(floats)).ID,
			nodeOf(t, byKey(floats, agg.Max)).ID,
			nodeOf(t, byKey(ints, agg.Sum)).ID,
		},
		plan.UsesOrder: {
			nodeOf(t, engine.ProcessBatch(ints, 2, func(*engine.Task, []pair, func(int)) error { return nil })).ID,
			nodeOf(t, engine.DistinctBy(floats, func(engine.KV[int64, float64]) int { return 0 })).Inputs[0],
			nodeOf(t, engine.Skip(ints, 2)).ID,
			nodeOf(t, engine.Limit(ints, 2)).ID,
			nodeOf(t, engine.GroupSorted(ints, values, engine.Asc(func(v int64) int64 { return v }))).ID,
			total(func(into, of *int64) agg.Column { return agg.MinBy(into, of, of) }),
			nodeOf(t, engine.Summarize(ints, func(p *pair, r *[]int64) agg.Columns { return agg.Columns{agg.Top(r, &p.Key, &p.Value, 2)} })).ID,
			nodeOf(t, engine.Sample(ints, 0.5, 1)).ID,
			nodeOf(t, engine.Repartition(ints, 2)).ID,
			nodeOf(t, engine.TopN(ints, 2, key)).ID,
			nodeOf(t, engine.GroupByKey(ints, values)).ID,
			nodeOf(t, engine.ProcessGroups(ints, func(*engine.Task, int64, iter.Seq[int64], func(int)) error { return nil })).ID,
			nodeOf(t, engine.Summarize(ints, func(p *pair, r *[]int64) agg.Columns { return agg.Columns{agg.List(r, &p.Key)} })).ID,
			nodeOf(t, engine.Reduce(ints, func(a, _ int64) int64 { return a })).ID,
			nodeOf(t, engine.CoGroup(ints, ints, func(int64, iter.Seq[int64], iter.Seq[int64]) iter.Seq[int64] {
				return slices.Values([]int64(nil))
			})).ID,
		},
		plan.Varies: {
			nodeOf(t, engine.Pipe(engine.FromSlice(job, []string{"a"}), "cat")).ID,
			statistic(agg.Sum),
			statistic(agg.Mean),
			statistic(agg.Variance),
			nodeOf(t, byKey(floats, agg.Sum)).ID,
			nodeOf(t, byKey(ints, agg.Mean)).ID,
			nodeOf(t, engine.Reduce(points, func(a, b []point) []point { return append(a, b...) })).ID,
		},
		plan.LosesOrder: {
			nodeOf(t, engine.JoinOn(ints, ints, on, func(pair, pair) int { return 0 })).ID,
			nodeOf(t, engine.LeftJoinOn(ints, ints, on, func(pair, engine.Optional[pair]) int { return 0 })).ID,
			nodeOf(t, engine.FullJoinOn(ints, ints, on, func(_, _ engine.Optional[pair]) int { return 0 })).ID,
			nodeOf(t, engine.SemiJoinOn(ints, ints, on)).ID,
			nodeOf(t, engine.AntiJoinOn(ints, ints, on)).ID,
		},
	}
	nodes := graphTo(t, ints, plan.Location{}).Nodes
	for order, ids := range want {
		for _, id := range ids {
			if op := nodes[id]; op.Order != order {
				t.Errorf("%s (%s) has order %d, want %d", op.Op, op.Site, op.Order, order)
			}
		}
	}
	for _, op := range nodes {
		if op.Op == "SortBy.sample" && op.Order != plan.UsesOrder || op.Op == "Call" && op.Order != plan.Varies {
			t.Errorf("%s has order %d", op.Op, op.Order)
		}
	}
}

package cookbook

import (
	"iter"
	"slices"

	"fletch/engine"
	"fletch/engine/agg"
)

func Example_latest() {
	orders, _ := tables()

	latest := engine.Summarize(orders, func(o *order, r *engine.KV[string, order]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &o.Customer), agg.MaxBy(&r.Value, o, &o.Day)}
	})
	show(engine.Values(latest))
	// Unordered output:
	// 4  ann  2026-02-10  30   NEW   [cup]
	// 3  bob  2026-01-20  100  VIP   [pot]
	// 5  zoe  2026-02-11  20   NULL  []
}

func Example_topPerGroup() {
	orders, _ := tables()

	top := engine.Summarize(orders, func(o *order, r *engine.KV[string, []order]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &o.Customer), agg.Top(&r.Value, o, &o.Total, 2)}
	})
	show(engine.FlatMap(engine.Values(top), slices.Values))
	// Unordered output:
	// 1  ann  2026-01-05  40   NEW   [tea cup]
	// 4  ann  2026-02-10  30   NEW   [cup]
	// 3  bob  2026-01-20  100  VIP   [pot]
	// 5  zoe  2026-02-11  20   NULL  []
}

func Example_running() {
	orders, _ := tables()

	type row struct{ ID, Number, Sum, Previous int64 }
	keyed := engine.KeyBy(orders, func(o order) string { return o.Customer })
	show(engine.GroupSorted(keyed, func(_ string, group iter.Seq[order]) iter.Seq[row] {
		return func(yield func(row) bool) {
			var n, sum, previous int64
			for o := range group {
				n++
				sum += o.Total
				if !yield(row{o.ID, n, sum, previous}) {
					return
				}
				previous = o.Total
			}
		}
	}, engine.Asc(func(o order) engine.Date { return o.Day })))
	// Unordered output:
	// 1  1  40   0
	// 2  2  50   40
	// 4  3  80   10
	// 3  1  100  0
	// 5  1  20   0
}

func Example_sessions() {
	orders, _ := tables()

	type row struct{ ID, Session int64 }
	keyed := engine.KeyBy(orders, func(o order) string { return o.Customer })
	show(engine.GroupSorted(keyed, func(_ string, group iter.Seq[order]) iter.Seq[row] {
		return func(yield func(row) bool) {
			var session int64
			var last engine.Date
			for o := range group {
				if session == 0 || o.Day-last > 7 {
					session++
				}
				if !yield(row{o.ID, session}) {
					return
				}
				last = o.Day
			}
		}
	}, engine.Asc(func(o order) engine.Date { return o.Day })))
	// Unordered output:
	// 1  1
	// 2  1
	// 4  2
	// 3  1
	// 5  1
}

func Example_share() {
	orders, _ := tables()

	total := engine.Summarize(orders, func(o *order, sum *int64) agg.Columns { return agg.Columns{agg.Sum(sum, &o.Total)} })
	show(engine.MapWith(orders, total, func(o order, sum int64) engine.KV[int64, float64] {
		return engine.Pair(o.ID, float64(o.Total)/float64(sum))
	}))
	// Output:
	// 1  0.2
	// 2  0.05
	// 3  0.5
	// 4  0.15
	// 5  0.1
}

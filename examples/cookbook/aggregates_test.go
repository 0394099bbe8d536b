package cookbook

import (
	"fletch/engine"
	"fletch/engine/agg"
)

func Example_groupBy() {
	orders, _ := tables()

	type row struct {
		Customer        string
		Orders, Revenue int64
	}
	totals := engine.Summarize(orders, func(o *order, r *row) agg.Columns {
		return agg.Columns{agg.Key(&r.Customer, &o.Customer), agg.Count(&r.Orders), agg.Sum(&r.Revenue, &o.Total)}
	})
	show(engine.Filter(totals, func(r row) bool { return r.Revenue > 50 }))
	// Unordered output:
	// ann  3  80
	// bob  1  100
}

func Example_month() {
	orders, _ := tables()

	type row struct {
		Month engine.Date
		Total int64
	}
	monthly := engine.Map(orders, func(o order) row { return row{engine.NewDate(o.Day.Year(), o.Day.Month(), 1), o.Total} })
	show(engine.Summarize(monthly, func(m, r *row) agg.Columns {
		return agg.Columns{agg.Key(&r.Month, &m.Month), agg.Sum(&r.Total, &m.Total)}
	}))
	// Unordered output:
	// 2026-01-01  150
	// 2026-02-01  50
}

func Example_pivot() {
	orders, _ := tables()

	type row struct{ New, VIP int64 }
	show(engine.Summarize(orders, func(o *order, r *row) agg.Columns {
		return agg.Columns{
			agg.If(&o.Coupon.Value, func(c string) bool { return c == "NEW" }, agg.Sum(&r.New, &o.Total)),
			agg.If(&o.Coupon.Value, func(c string) bool { return c == "VIP" }, agg.Sum(&r.VIP, &o.Total)),
		}
	}))
	// Output:
	// 70  100
}

func Example_percentiles() {
	orders, _ := tables()

	type row struct {
		Coupons int64
		P75     float64
	}
	show(engine.Summarize(orders, func(o *order, r *row) agg.Columns {
		return agg.Columns{agg.CountDistinct(&r.Coupons, &o.Coupon.Value), agg.Quantile(&r.P75, &o.Total, 0.75)}
	}))
	// Output:
	// 2  40
}

func Example_rollup() {
	_, customers := tables()

	type row struct {
		Country   engine.Optional[string]
		Customers int64
	}
	show(engine.Summarize(customers, func(c *customer, r *row) agg.Columns {
		return agg.Columns{agg.Rollup(agg.Key(&r.Country.Value, &c.Country)), agg.Count(&r.Customers)}
	}))
	// Unordered output:
	// DE    2
	// FR    1
	// NULL  3
}

func Example_reduceByKey() {
	orders, _ := tables()

	items := engine.Map(orders, func(o order) engine.KV[string, []string] { return engine.Pair(o.Customer, o.Items) })
	show(engine.Reduce(items, func(a, b []string) []string { return append(a, b...) }))
	// Unordered output:
	// ann  [tea cup tea cup]
	// bob  [pot]
	// zoe  []
}

func Example_collectList() {
	_, customers := tables()

	show(engine.Summarize(customers, func(c *customer, r *engine.KV[string, []string]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &c.Country), agg.List(&r.Value, &c.Name)}
	}))
	// Unordered output:
	// DE  [ann eve]
	// FR  [bob]
}

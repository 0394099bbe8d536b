package cookbook

import (
	"cmp"
	"iter"
	"slices"

	"fletch/engine"
)

func Example_where() {
	orders, _ := tables()

	type row struct {
		ID   int64
		Size string
	}
	kept := engine.Filter(orders, func(o order) bool { return o.Total > 30 })
	show(engine.Map(kept, func(o order) row {
		if o.Total >= 100 {
			return row{o.ID, "large"}
		}
		return row{o.ID, "small"}
	}))
	// Output:
	// 1  small
	// 3  large
}

func Example_coalesce() {
	orders, _ := tables()

	show(engine.Map(orders, func(o order) engine.KV[int64, string] {
		return engine.Pair(o.ID, cmp.Or(o.Coupon.Value, "none"))
	}))
	// Output:
	// 1  NEW
	// 2  none
	// 3  VIP
	// 4  NEW
	// 5  none
}

func Example_distinct() {
	_, customers := tables()

	show(engine.Distinct(engine.Map(customers, func(c customer) string { return c.Country })))
	// Unordered output:
	// DE
	// FR
}

func Example_orderBy() {
	orders, _ := tables()

	show(engine.TopN(orders, 2, engine.Desc(func(o order) int64 { return o.Total })))
	// Output:
	// 3  bob  2026-01-20  100  VIP  [pot]
	// 1  ann  2026-01-05  40   NEW  [tea cup]
}

func Example_explode() {
	orders, _ := tables()

	items := engine.FlatMap(orders, func(o order) iter.Seq[string] { return slices.Values(o.Items) })
	show(engine.Count(items))
	// Unordered output:
	// cup  2
	// pot  1
	// tea  2
}

func Example_union() {
	orders, customers := tables()

	buyers := engine.Map(orders, func(o order) string { return o.Customer })
	names := engine.Map(customers, func(c customer) string { return c.Name })
	show(engine.Distinct(engine.Union(buyers, names)))
	// Unordered output:
	// ann
	// bob
	// eve
	// zoe
}

func Example_udf() {
	_, customers := tables()

	show(engine.Process(customers, func(t *engine.Task, c customer, emit func(engine.Date)) error {
		if day, err := engine.ParseDate(c.Born); err == nil {
			emit(day)
		} else {
			t.Add("bad dates", 1) // or return err, to fail the job
		}
		return nil
	}))
	// Output:
	// 1990-04-01
	// 1985-11-23
}

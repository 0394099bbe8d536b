package cookbook

import (
	"cmp"

	"fletch/engine"
	"fletch/engine/agg"
)

func Example_innerJoin() {
	orders, customers := tables()

	show(engine.JoinOn(orders, customers,
		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.Name) },
		func(o order, c customer) engine.KV[int64, string] { return engine.Pair(o.ID, c.Country) }))
	// Unordered output:
	// 1  DE
	// 2  DE
	// 3  FR
	// 4  DE
}

func Example_leftJoin() {
	orders, customers := tables()

	show(engine.LeftJoinOn(orders, customers,
		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.Name) },
		func(o order, c engine.Optional[customer]) engine.KV[int64, string] {
			return engine.Pair(o.ID, cmp.Or(c.Value.Country, "?"))
		}))
	// Unordered output:
	// 1  DE
	// 2  DE
	// 3  FR
	// 4  DE
	// 5  ?
}

func Example_fullJoin() {
	orders, customers := tables()

	show(engine.FullJoinOn(orders, customers,
		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.Name) },
		func(o engine.Optional[order], c engine.Optional[customer]) engine.KV[string, int64] {
			return engine.Pair(cmp.Or(o.Value.Customer, c.Value.Name), o.Value.Total)
		}))
	// Unordered output:
	// ann  40
	// ann  10
	// ann  30
	// bob  100
	// eve  0
	// zoe  20
}

func Example_antiJoin() {
	orders, customers := tables()

	show(engine.AntiJoinOn(customers, orders,
		func(c *customer, o *order) engine.Match { return engine.Equal(&c.Name, &o.Customer) }))
	// Unordered output:
	// eve  DE  unknown
}

func Example_rangeJoin() {
	orders, _ := tables()

	show(engine.JoinOn(orders, orders,
		func(a, b *order) engine.Match {
			return engine.Equal(&a.Customer, &b.Customer).
				And(engine.Equal(&a.Coupon.Value, &b.Coupon.Value)).
				And(engine.If(&a.Day, &b.Day, func(a, b engine.Date) bool { return a < b }))
		},
		func(a, b order) engine.KV[int64, int64] { return engine.Pair(a.ID, b.ID) }))
	// Unordered output:
	// 1  4
}

func Example_asOfJoin() {
	orders, _ := tables()

	type rate struct {
		Coupon   string
		Since    engine.Date
		Discount int64
	}
	rates := engine.FromSlice(orders.Job(), []rate{{"NEW", engine.NewDate(2026, 1, 1), 10}, {"NEW", engine.NewDate(2026, 2, 1), 5}})
	candidates := engine.JoinOn(orders, rates,
		func(o *order, r *rate) engine.Match {
			return engine.Equal(&o.Coupon.Value, &r.Coupon).
				And(engine.If(o, r, func(o order, r rate) bool { return o.Day >= r.Since }))
		},
		func(o order, r rate) engine.KV[int64, rate] { return engine.Pair(o.ID, r) })
	show(engine.Summarize(candidates, func(c *engine.KV[int64, rate], r *engine.KV[int64, int64]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &c.Key), agg.MaxBy(&r.Value, &c.Value.Discount, &c.Value.Since)}
	}))
	// Unordered output:
	// 1  10
	// 4  5
}

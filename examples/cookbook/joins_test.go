package cookbook

import (
	"cmp"
	"iter"

	"fletch/engine"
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

func Example_joinAll() {
	orders, customers := tables()

	type row struct {
		Small, Large order
		Customer     customer
	}
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Small, orders),
			engine.In(&r.Customer, customers, engine.Equal(&r.Customer.Name, &r.Small.Customer)),
			engine.In(&r.Large, orders, engine.Equal(&r.Large.Customer, &r.Customer.Name),
				engine.If(&r.Large.Total, &r.Small.Total, func(large, small int64) bool { return large > small })),
		}
	})
	type pair struct {
		Small, Large int64
		Country      string
	}
	show(engine.Map(rows, func(r row) pair { return pair{r.Small.ID, r.Large.ID, r.Customer.Country} }))
	// Unordered output:
	// 2  1  DE
	// 2  4  DE
	// 4  1  DE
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
	rates := engine.FromSlice(orders.Job(), []rate{
		{"NEW", engine.NewDate(2026, 1, 1), 10},
		{"NEW", engine.NewDate(2026, 2, 10), 7},
		{"NEW", engine.NewDate(2026, 2, 10), 5},
		{"VIP", engine.NewDate(2026, 2, 1), 20},
	})
	type event struct {
		Day          engine.Date
		IsOrder      bool
		ID, Discount int64
	}
	type row struct{ ID, Discount int64 }
	withCoupon := engine.Filter(orders, func(o order) bool { return o.Coupon.Valid })
	events := engine.Union(
		engine.Map(withCoupon, func(o order) engine.KV[string, event] {
			return engine.Pair(o.Coupon.Value, event{Day: o.Day, IsOrder: true, ID: o.ID})
		}),
		engine.Map(rates, func(r rate) engine.KV[string, event] {
			return engine.Pair(r.Coupon, event{Day: r.Since, Discount: r.Discount})
		}))
	byDay := engine.Asc(func(e event) engine.Date { return e.Day })
	ratesFirst := engine.Asc(func(e event) bool { return e.IsOrder })
	show(engine.GroupSorted(events, func(_ string, group iter.Seq[event]) iter.Seq[row] {
		return func(yield func(row) bool) {
			var discount engine.Optional[int64]
			for e := range group {
				if !e.IsOrder {
					discount = engine.Some(e.Discount)
				} else if discount.Valid && !yield(row{e.ID, discount.Value}) {
					return
				}
			}
		}
	}, byDay, ratesFirst))
	// Unordered output:
	// 1  10
	// 4  5
}

package main

import (
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// q8 is a nation's share of a market, by year.
func q8(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type sale = engine.KV[int64, share] // by order, and then by year
	customers := engine.SemiJoinOn(read[customer](db, "customer"), db.nationsOf("AMERICA"),
		func(c *customer, n *nation) match { return engine.Equal(&c.Nation, &n.Key) })
	orders := engine.SemiJoinOn(read[order](db, "orders", during("o_orderdate", date(1995, 1, 1), 24)), customers,
		func(o *order, c *customer) match { return engine.Equal(&o.Customer, &c.Key) })
	items := engine.SemiJoinOn(read[item](db, "lineitem"), read[part](db, "part", where("p_type", "=", "ECONOMY ANODIZED STEEL")),
		func(l *item, p *part) match { return engine.Equal(&l.Part, &p.Key) })
	sales := engine.JoinOn(items, db.suppliersIn(read[nation](db, "nation")), func(l *item, s *located) match { return engine.Equal(&l.Supplier, &s.Key) },
		func(l item, s located) sale {
			return engine.Pair(l.Order, shareOf(discounted(l.Price, l.Discount), s.Value == "BRAZIL"))
		})
	sales = engine.JoinOn(sales, orders, func(s *sale, o *order) match { return engine.Equal(&s.Key, &o.Key) },
		func(s sale, o order) sale { return engine.Pair(int64(o.Date.Year()), s.Value) })
	years := engine.Summarize(sales, func(s, r *sale) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &s.Key), agg.Sum(&r.Value.Part, &s.Value.Part), agg.Sum(&r.Value.Whole, &s.Value.Whole)}
	})
	sorted := engine.SortBy(years, engine.Asc(func(s sale) int64 { return s.Key }))
	csvio.Write(engine.MapValues(sorted, func(s share) float64 { return s.Part.Float64() / s.Whole.Float64() }), output)
}

// q9 sums the profit of some parts, by nation and year.
func q9(db database, output string) {
	type named struct {
		Key  int64  `fletch:"p_partkey"`
		Name string `fletch:"p_name"`
	}
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Quantity money `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type source = engine.KV[string, offer] // with the supplier's nation
	type profit struct {
		Nation string
		Year   int
		Amount amount
	}
	green := engine.Filter(read[named](db, "part"), func(p named) bool { return strings.Contains(p.Name, "green") })
	offers := engine.SemiJoinOn(read[offer](db, "partsupp"), green, func(o *offer, p *named) match { return engine.Equal(&o.Part, &p.Key) })
	sources := engine.JoinOn(offers, db.suppliersIn(read[nation](db, "nation")), func(o *offer, s *located) match { return engine.Equal(&o.Supplier, &s.Key) },
		func(o offer, s located) source { return engine.Pair(s.Value, o) })
	sales := engine.JoinOn(read[item](db, "lineitem"), sources,
		func(l *item, s *source) match {
			return engine.Equal(&l.Part, &s.Value.Part).And(engine.Equal(&l.Supplier, &s.Value.Supplier))
		},
		func(l item, s source) engine.KV[int64, profit] {
			return engine.Pair(l.Order, profit{s.Key, 0, discounted(l.Price, l.Discount).Sub(engine.MulExact[amount](s.Value.Cost, l.Quantity))})
		})
	profits := engine.JoinOn(sales, read[order](db, "orders"), func(s *engine.KV[int64, profit], o *order) match { return engine.Equal(&s.Key, &o.Key) },
		func(s engine.KV[int64, profit], o order) profit {
			return profit{s.Value.Nation, o.Date.Year(), s.Value.Amount}
		})
	results := engine.Summarize(profits, func(p, r *profit) agg.Columns {
		return agg.Columns{agg.Key(&r.Nation, &p.Nation), agg.Key(&r.Year, &p.Year), agg.Sum(&r.Amount, &p.Amount)}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r profit) string { return r.Nation }), engine.Desc(func(r profit) int { return r.Year })), output)
}

// q10 finds the customers who returned the most.
func q10(db database, output string) {
	type contact struct {
		Key     int64  `fletch:"c_custkey"`
		Name    string `fletch:"c_name"`
		Balance money  `fletch:"c_acctbal"`
		Nation  int64  `fletch:"c_nationkey"`
		Address string `fletch:"c_address"`
		Phone   string `fletch:"c_phone"`
		Comment string `fletch:"c_comment"`
	}
	type loss = engine.KV[int64, amount]
	type result struct {
		Key                             int64
		Name                            string
		Revenue                         amount
		Balance                         money
		Nation, Address, Phone, Comment string
	}
	losses := engine.JoinOn(read[orderItem](db, "lineitem", where("l_returnflag", "=", "R")), read[order](db, "orders", during("o_orderdate", date(1993, 10, 1), 3)),
		func(l *orderItem, o *order) match { return engine.Equal(&l.Order, &o.Key) },
		func(l orderItem, o order) loss { return engine.Pair(o.Customer, discounted(l.Price, l.Discount)) })
	customers := engine.JoinOn(read[contact](db, "customer"), sumByKey(losses, engine.Unordered()),
		func(c *contact, l *loss) match { return engine.Equal(&c.Key, &l.Key) }, func(c contact, l loss) engine.KV[amount, contact] { return engine.Pair(l.Value, c) })
	results := engine.JoinOn(customers, read[nation](db, "nation"), func(w *engine.KV[amount, contact], n *nation) match { return engine.Equal(&w.Value.Nation, &n.Key) },
		func(w engine.KV[amount, contact], n nation) result {
			return result{w.Value.Key, w.Value.Name, w.Key, w.Value.Balance, n.Name, w.Value.Address, w.Value.Phone, w.Value.Comment}
		})
	csvio.Write(engine.TopN(results, 20, engine.Desc(func(r result) amount { return r.Revenue })), output)
}

// q11 finds the parts that make up much of a nation's stock.
func q11(db database, output string) {
	type stock = engine.KV[int64, money]
	parts := sumByKey(engine.JoinOn(read[offer](db, "partsupp"), db.suppliersIn(read[nation](db, "nation", where("n_name", "=", "GERMANY"))),
		func(o *offer, s *located) match { return engine.Equal(&o.Supplier, &s.Key) },
		func(o offer, _ located) stock { return engine.Pair(o.Part, o.Cost.Times(o.Stock)) }))
	large := engine.FilterWith(parts, total(engine.Values(parts)), func(p stock, all money) bool { return all.Less(p.Value.Times(10_000)) })
	csvio.Write(engine.SortBy(large, engine.Desc(func(p stock) money { return p.Value }), engine.Asc(func(p stock) int64 { return p.Key })), output)
}

// q12 counts the late items of urgent and other orders, by mode of shipping.
func q12(db database, output string) {
	type item struct {
		Order int64  `fletch:"l_orderkey"`
		Mode  string `fletch:"l_shipmode"`
	}
	type result struct {
		Mode      string
		High, Low int64
	}
	late := read[item](db, "lineitem", where("l_shipmode", "=", "MAIL", "SHIP"), during("l_receiptdate", date(1994, 1, 1), 12),
		where("l_commitdate", "<", column("l_receiptdate")), where("l_shipdate", "<", column("l_commitdate")))
	items := engine.JoinOn(read[prioritized](db, "orders"), late, func(o *prioritized, l *item) match { return engine.Equal(&o.Key, &l.Order) },
		func(o prioritized, l item) result {
			if o.Priority == "1-URGENT" || o.Priority == "2-HIGH" {
				return result{l.Mode, 1, 0}
			}
			return result{l.Mode, 0, 1}
		})
	results := engine.Summarize(items, func(l, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Mode, &l.Mode), agg.Sum(&r.High, &l.High), agg.Sum(&r.Low, &l.Low)}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Mode })), output)
}

// q13 counts the customers by their number of orders.
func q13(db database, output string) {
	type noted struct {
		Customer int64  `fletch:"o_custkey"`
		Comment  string `fletch:"o_comment"`
	}
	type count = engine.KV[int64, int64]
	ordinary := engine.Filter(read[noted](db, "orders"), func(o noted) bool { return !containsInOrder(o.Comment, "special", "requests") })
	orders := engine.LeftJoinOn(read[customer](db, "customer"), engine.Count(engine.Map(ordinary, func(o noted) int64 { return o.Customer })),
		func(c *customer, n *count) match { return engine.Equal(&c.Key, &n.Key) }, func(_ customer, n engine.Optional[count]) int64 { return n.Value.Value })
	csvio.Write(engine.SortBy(engine.Count(orders), engine.Desc(func(c count) [2]int64 { return [2]int64{c.Value, c.Key} })), output)
}

// q14 is the share of promotions in a month's revenue.
func q14(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type typed struct {
		Key  int64  `fletch:"p_partkey"`
		Type string `fletch:"p_type"`
	}
	sales := engine.JoinOn(read[item](db, "lineitem", during("l_shipdate", date(1995, 9, 1), 1)), read[typed](db, "part"),
		func(l *item, p *typed) match { return engine.Equal(&l.Part, &p.Key) },
		func(l item, p typed) share {
			return shareOf(discounted(l.Price, l.Discount), strings.HasPrefix(p.Type, "PROMO"))
		})
	all := engine.Summarize(sales, func(s, r *share) agg.Columns {
		return agg.Columns{agg.Sum(&r.Part, &s.Part), agg.Sum(&r.Whole, &s.Whole)}
	})
	csvio.Write(engine.Map(all, func(s share) float64 { return 100 * s.Part.Float64() / s.Whole.Float64() }), output)
}

// q15 finds the suppliers with the highest revenue of a quarter.
func q15(db database, output string) {
	type item struct {
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type contact struct {
		Key     int64  `fletch:"s_suppkey"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
		Phone   string `fletch:"s_phone"`
	}
	type revenue = engine.KV[int64, amount]
	revenues := sumByKey(engine.Map(read[item](db, "lineitem", during("l_shipdate", date(1996, 1, 1), 3)),
		func(l item) revenue { return engine.Pair(l.Supplier, discounted(l.Price, l.Discount)) }))
	highest := engine.Summarize(revenues, func(r *revenue, most *amount) agg.Columns { return agg.Columns{agg.Max(most, &r.Value)} })
	best := engine.FilterWith(revenues, highest, func(r revenue, most amount) bool { return r.Value == most })
	results := engine.JoinOn(read[contact](db, "supplier"), best, func(s *contact, r *revenue) match { return engine.Equal(&s.Key, &r.Key) },
		func(s contact, r revenue) engine.KV[contact, amount] { return engine.Pair(s, r.Value) })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r engine.KV[contact, amount]) int64 { return r.Key.Key })), output)
}

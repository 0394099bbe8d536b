package main

import (
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// q1 is the pricing summary report.
func q1(db database, output string) {
	type item struct {
		Flag     string `fletch:"l_returnflag"`
		Status   string `fletch:"l_linestatus"`
		Quantity money  `fletch:"l_quantity"`
		Price    money  `fletch:"l_extendedprice"`
		Discount money  `fletch:"l_discount"`
		Tax      money  `fletch:"l_tax"`
	}
	type charged struct {
		item
		Net    amount
		Charge engine.Decimal[engine.Places6]
	}
	type result struct {
		Flag, Status                          string
		Quantity, Price                       money
		Net                                   amount
		Charge                                engine.Decimal[engine.Places6]
		MeanQuantity, MeanPrice, MeanDiscount float64
		Count                                 int64
	}
	items := engine.Map(read[item](db, "lineitem", where("l_shipdate", "<=", date(1998, 9, 2))), func(l item) charged {
		net := discounted(l.Price, l.Discount)
		return charged{l, net, engine.MulExact[engine.Decimal[engine.Places6]](net, one.Add(l.Tax))}
	})
	results := engine.Summarize(items, func(l *charged, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Flag, &l.Flag), agg.Key(&r.Status, &l.Status), agg.Sum(&r.Quantity, &l.Quantity), agg.Sum(&r.Price, &l.Price),
			agg.Sum(&r.Net, &l.Net), agg.Sum(&r.Charge, &l.Charge), agg.Mean(&r.MeanQuantity, &l.Quantity), agg.Mean(&r.MeanPrice, &l.Price),
			agg.Mean(&r.MeanDiscount, &l.Discount), agg.Count(&r.Count)}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) result { return r })), output)
}

// q2 finds the suppliers with the minimum cost.
func q2(db database, output string) {
	type made struct {
		Key   int64  `fletch:"p_partkey"`
		Maker string `fletch:"p_mfgr"`
		Type  string `fletch:"p_type"`
	}
	type contact struct {
		Key     int64  `fletch:"s_suppkey"`
		Balance money  `fletch:"s_acctbal"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
		Phone   string `fletch:"s_phone"`
		Comment string `fletch:"s_comment"`
	}
	type priced struct {
		offer
		Maker, Nation string
	}
	type result struct {
		Balance                        money
		Name, Nation                   string
		Part                           int64
		Maker, Address, Phone, Comment string
	}
	brass := engine.Filter(read[made](db, "part", where("p_size", "=", 15)), func(p made) bool { return strings.HasSuffix(p.Type, "BRASS") })
	offers := engine.JoinOn(read[offer](db, "partsupp"), brass, func(o *offer, p *made) match { return engine.Equal(&o.Part, &p.Key) },
		func(o offer, p made) priced { return priced{offer: o, Maker: p.Maker} })
	offers = engine.JoinOn(offers, db.suppliersIn(db.nationsOf("EUROPE")), func(o *priced, s *located) match { return engine.Equal(&o.Supplier, &s.Key) },
		func(o priced, s located) priced { return priced{o.offer, o.Maker, s.Value} })
	least := engine.Summarize(offers, func(o *priced, m *engine.KV[int64, money]) agg.Columns {
		return agg.Columns{agg.Key(&m.Key, &o.Part), agg.Min(&m.Value, &o.Cost)}
	})
	cheapest := engine.SemiJoinOn(offers, least, func(o *priced, m *engine.KV[int64, money]) match {
		return engine.Equal(&o.Part, &m.Key).And(engine.Equal(&o.Cost, &m.Value))
	})
	results := engine.JoinOn(read[contact](db, "supplier"), cheapest, func(s *contact, o *priced) match { return engine.Equal(&s.Key, &o.Supplier) },
		func(s contact, o priced) result {
			return result{s.Balance, s.Name, o.Nation, o.Part, o.Maker, s.Address, s.Phone, s.Comment}
		})
	csvio.Write(engine.TopN(results, 100, engine.Desc(func(r result) money { return r.Balance }), engine.Asc(func(r result) string { return r.Nation }),
		engine.Asc(func(r result) result { return r })), output)
}

// q3 finds the unshipped orders with the highest revenue.
func q3(db database, output string) {
	type urgent struct {
		Key      int64       `fletch:"o_orderkey"`
		Customer int64       `fletch:"o_custkey"`
		Date     engine.Date `fletch:"o_orderdate"`
		Priority int32       `fletch:"o_shippriority"`
	}
	type result struct {
		Order    int64
		Revenue  amount
		Date     engine.Date
		Priority int32
	}
	day := date(1995, 3, 15)
	orders := engine.SemiJoinOn(read[urgent](db, "orders", where("o_orderdate", "<", day)), read[customer](db, "customer", where("c_mktsegment", "=", "BUILDING")),
		func(o *urgent, c *customer) match { return engine.Equal(&o.Customer, &c.Key) })
	sales := engine.JoinOn(read[orderItem](db, "lineitem", where("l_shipdate", ">", day)), orders,
		func(l *orderItem, o *urgent) match { return engine.Equal(&l.Order, &o.Key) },
		func(l orderItem, o urgent) result {
			return result{o.Key, discounted(l.Price, l.Discount), o.Date, o.Priority}
		})
	results := engine.Summarize(sales, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Order, &s.Order), agg.Key(&r.Date, &s.Date), agg.Key(&r.Priority, &s.Priority), agg.Sum(&r.Revenue, &s.Revenue)}
	})
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) amount { return r.Revenue }), engine.Asc(func(r result) engine.Date { return r.Date })), output)
}

// q4 counts the orders with a late item, by priority.
func q4(db database, output string) {
	type item struct {
		Order int64 `fletch:"l_orderkey"`
	}
	late := read[item](db, "lineitem", where("l_commitdate", "<", column("l_receiptdate")))
	delayed := engine.SemiJoinOn(read[prioritized](db, "orders", during("o_orderdate", date(1993, 7, 1), 3)), late,
		func(o *prioritized, l *item) match { return engine.Equal(&o.Key, &l.Order) })
	counts := engine.Count(engine.Map(delayed, func(o prioritized) string { return o.Priority }))
	csvio.Write(engine.SortBy(counts, engine.Asc(func(c engine.KV[string, int64]) string { return c.Key })), output)
}

// q5 sums the revenue of local suppliers, by nation.
func q5(db database, output string) {
	type sale struct {
		Supplier int64
		Revenue  engine.KV[string, amount] // with the customer's nation
	}
	asia := db.nationsOf("ASIA")
	sales := engine.JoinOn(read[suppliedItem](db, "lineitem"), db.ordersFrom(asia, during("o_orderdate", date(1994, 1, 1), 12)),
		func(l *suppliedItem, o *located) match { return engine.Equal(&l.Order, &o.Key) },
		func(l suppliedItem, o located) sale {
			return sale{l.Supplier, engine.Pair(o.Value, discounted(l.Price, l.Discount))}
		})
	local := engine.JoinOn(sales, db.suppliersIn(db.nationsOf("ASIA")),
		func(l *sale, s *located) match {
			return engine.Equal(&l.Supplier, &s.Key).And(engine.Equal(&l.Revenue.Key, &s.Value))
		},
		func(l sale, _ located) engine.KV[string, amount] { return l.Revenue })
	csvio.Write(engine.SortBy(sumByKey(local), engine.Desc(func(r engine.KV[string, amount]) amount { return r.Value })), output)
}

// q6 forecasts the revenue that discounts cost.
func q6(db database, output string) {
	type item struct {
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	items := read[item](db, "lineitem", during("l_shipdate", date(1994, 1, 1), 12), where("l_discount", "between", 0.05, 0.07), where("l_quantity", "<", 24))
	csvio.Write(total(engine.Map(items, func(l item) amount { return engine.MulExact[amount](l.Price, l.Discount) })), output)
}

func total[V agg.Number](values engine.Dataset[V]) engine.Dataset[V] {
	return engine.Summarize(values, func(v, sum *V) agg.Columns { return agg.Columns{agg.Sum(sum, v)} })
}

// q7 sums the trade between two nations, by year.
func q7(db database, output string) {
	type item struct {
		Order    int64       `fletch:"l_orderkey"`
		Supplier int64       `fletch:"l_suppkey"`
		Price    money       `fletch:"l_extendedprice"`
		Discount money       `fletch:"l_discount"`
		Shipped  engine.Date `fletch:"l_shipdate"`
	}
	type trade struct {
		From, To string
		Year     int
		Revenue  amount
	}
	both := where("n_name", "=", "FRANCE", "GERMANY")
	sent := engine.JoinOn(read[item](db, "lineitem", during("l_shipdate", date(1995, 1, 1), 24)), db.suppliersIn(read[nation](db, "nation", both)),
		func(l *item, s *located) match { return engine.Equal(&l.Supplier, &s.Key) }, func(l item, s located) engine.KV[int64, trade] {
			return engine.Pair(l.Order, trade{s.Value, "", l.Shipped.Year(), discounted(l.Price, l.Discount)})
		})
	trades := engine.JoinOn(sent, db.ordersFrom(read[nation](db, "nation", both)),
		func(l *engine.KV[int64, trade], o *located) match { return engine.Equal(&l.Key, &o.Key) },
		func(l engine.KV[int64, trade], o located) trade {
			return trade{l.Value.From, o.Value, l.Value.Year, l.Value.Revenue}
		})
	results := engine.Summarize(engine.Filter(trades, func(t trade) bool { return t.From != t.To }), func(t, r *trade) agg.Columns {
		return agg.Columns{agg.Key(&r.From, &t.From), agg.Key(&r.To, &t.To), agg.Key(&r.Year, &t.Year), agg.Sum(&r.Revenue, &t.Revenue)}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r trade) trade { return r })), output)
}

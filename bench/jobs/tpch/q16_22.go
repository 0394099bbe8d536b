package main

import (
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// q16 counts the suppliers without complaints, by kind of part.
func q16(db database, output string) {
	type kind struct {
		Key   int64  `fletch:"p_partkey"`
		Brand string `fletch:"p_brand"`
		Type  string `fletch:"p_type"`
		Size  int64  `fletch:"p_size"`
	}
	type noted struct {
		Key     int64  `fletch:"s_suppkey"`
		Comment string `fletch:"s_comment"`
	}
	type result struct {
		Brand, Type     string
		Size, Suppliers int64
	}
	parts := engine.Filter(read[kind](db, "part", where("p_brand", "!=", "Brand#45"), where("p_size", "=", 49, 14, 23, 45, 19, 3, 36, 9)),
		func(p kind) bool { return !strings.HasPrefix(p.Type, "MEDIUM POLISHED") })
	blamed := engine.Filter(read[noted](db, "supplier"), func(s noted) bool { return containsInOrder(s.Comment, "Customer", "Complaints") })
	offers := engine.AntiJoinOn(read[offer](db, "partsupp"), blamed, func(o *offer, s *noted) match { return engine.Equal(&o.Supplier, &s.Key) })
	kinds := engine.JoinOn(offers, parts, func(o *offer, p *kind) match { return engine.Equal(&o.Part, &p.Key) },
		func(o offer, p kind) result { return result{p.Brand, p.Type, p.Size, o.Supplier} })
	results := engine.Summarize(kinds, func(k, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Brand, &k.Brand), agg.Key(&r.Type, &k.Type), agg.Key(&r.Size, &k.Size), agg.CountDistinct(&r.Suppliers, &k.Suppliers)}
	})
	csvio.Write(engine.SortBy(results, engine.Desc(func(r result) int64 { return r.Suppliers }), engine.Asc(func(r result) result { return r })), output)
}

// q17 is the yearly revenue of small orders for some parts.
func q17(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Quantity money `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
	}
	type mean = engine.KV[int64, float64]
	items := engine.SemiJoinOn(read[item](db, "lineitem"), read[part](db, "part", where("p_brand", "=", "Brand#23"), where("p_container", "=", "MED BOX")),
		func(l *item, p *part) match { return engine.Equal(&l.Part, &p.Key) })
	means := engine.Summarize(items, func(l *item, m *mean) agg.Columns {
		return agg.Columns{agg.Key(&m.Key, &l.Part), agg.Mean(&m.Value, &l.Quantity)}
	})
	small := engine.JoinOn(items, means, func(l *item, m *mean) match { return engine.Equal(&l.Part, &m.Key) }, func(l item, m mean) money {
		if l.Quantity.Float64() < 0.2*m.Value {
			return l.Price
		}
		return money{}
	})
	csvio.Write(engine.Map(total(small), func(sum money) float64 { return sum.Float64() / 7 }), output)
}

// q18 finds the customers of large orders.
func q18(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Quantity money `fletch:"l_quantity"`
	}
	type priced struct {
		Key      int64       `fletch:"o_orderkey"`
		Customer int64       `fletch:"o_custkey"`
		Date     engine.Date `fletch:"o_orderdate"`
		Price    money       `fletch:"o_totalprice"`
	}
	type named struct {
		Key  int64  `fletch:"c_custkey"`
		Name string `fletch:"c_name"`
	}
	type result struct {
		Name            string
		Customer, Order int64
		Date            engine.Date
		Price, Quantity money
	}
	sums := engine.Summarize(read[item](db, "lineitem"), func(l, r *item) agg.Columns {
		return agg.Columns{agg.Key(&r.Order, &l.Order), agg.Sum(&r.Quantity, &l.Quantity)}
	}, engine.Unordered())
	large := engine.JoinOn(read[priced](db, "orders"), engine.Filter(sums, func(l item) bool { return engine.DecimalOf[money](300).Less(l.Quantity) }),
		func(o *priced, l *item) match { return engine.Equal(&o.Key, &l.Order) },
		func(o priced, l item) result { return result{"", o.Customer, o.Key, o.Date, o.Price, l.Quantity} })
	results := engine.JoinOn(read[named](db, "customer"), large, func(c *named, r *result) match { return engine.Equal(&c.Key, &r.Customer) },
		func(c named, r result) result { r.Name = c.Name; return r })
	csvio.Write(engine.TopN(results, 100, engine.Desc(func(r result) money { return r.Price }), engine.Asc(func(r result) engine.Date { return r.Date })), output)
}

// q19 sums the revenue of three kinds of sales.
func q19(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Quantity int64 `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type branded struct {
		Key   int64  `fletch:"p_partkey"`
		Brand string `fletch:"p_brand"`
	}
	kind := func(brand string, size int, containers ...any) option {
		return allOf(where("p_brand", "=", brand), where("p_size", "between", 1, size), where("p_container", "=", containers...))
	}
	parts := read[branded](db, "part", anyOf(kind("Brand#12", 5, "SM CASE", "SM BOX", "SM PACK", "SM PKG"),
		kind("Brand#23", 10, "MED BAG", "MED BOX", "MED PKG", "MED PACK"), kind("Brand#34", 15, "LG CASE", "LG BOX", "LG PACK", "LG PKG")))
	least := map[string]int64{"Brand#12": 1, "Brand#23": 10, "Brand#34": 20}
	items := read[item](db, "lineitem", where("l_shipmode", "=", "AIR", "AIR REG"), where("l_shipinstruct", "=", "DELIVER IN PERSON"))
	csvio.Write(total(engine.JoinOn(items, parts, func(l *item, p *branded) match { return engine.Equal(&l.Part, &p.Key) }, func(l item, p branded) amount {
		return shareOf(discounted(l.Price, l.Discount), l.Quantity >= least[p.Brand] && l.Quantity <= least[p.Brand]+10).Part
	})), output)
}

// q20 finds the suppliers with too much of some parts in stock.
func q20(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Quantity int64 `fletch:"l_quantity"`
	}
	type contact struct {
		Key     int64  `fletch:"s_suppkey"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
		Nation  int64  `fletch:"s_nationkey"`
	}
	type excess = engine.KV[int64, bool]
	type result struct{ Name, Address string }
	items := engine.SemiJoinOn(read[item](db, "lineitem", during("l_shipdate", date(1994, 1, 1), 12)), read[part](db, "part", where("p_name", "prefix", "forest")),
		func(l *item, p *part) match { return engine.Equal(&l.Part, &p.Key) })
	sold := engine.Summarize(items, func(l, r *item) agg.Columns {
		return agg.Columns{agg.Key(&r.Part, &l.Part), agg.Key(&r.Supplier, &l.Supplier), agg.Sum(&r.Quantity, &l.Quantity)}
	})
	stocks := engine.JoinOn(read[offer](db, "partsupp"), sold,
		func(o *offer, l *item) match {
			return engine.Equal(&o.Part, &l.Part).And(engine.Equal(&o.Supplier, &l.Supplier))
		},
		func(o offer, l item) excess { return engine.Pair(o.Supplier, 2*o.Stock > l.Quantity) })
	canadian := engine.SemiJoinOn(read[contact](db, "supplier"), read[nation](db, "nation", where("n_name", "=", "CANADA")),
		func(s *contact, n *nation) match { return engine.Equal(&s.Nation, &n.Key) })
	found := engine.SemiJoinOn(canadian, engine.Filter(stocks, func(e excess) bool { return e.Value }),
		func(s *contact, e *excess) match { return engine.Equal(&s.Key, &e.Key) })
	results := engine.Map(found, func(s contact) result { return result{s.Name, s.Address} })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Name })), output)
}

// q21 counts how often each supplier alone kept an order of several suppliers waiting.
func q21(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Supplier int64 `fletch:"l_suppkey"`
	}
	type spread struct{ Order, Lowest, Highest int64 } // of the suppliers
	type delay = engine.KV[int64, string]              // an order, and the name of its supplier
	late := where("l_receiptdate", ">", column("l_commitdate"))
	suppliers := engine.SemiJoinOn(read[supplier](db, "supplier"), read[nation](db, "nation", where("n_name", "=", "SAUDI ARABIA")),
		func(s *supplier, n *nation) match { return engine.Equal(&s.Nation, &n.Key) })
	delays := engine.JoinOn(read[item](db, "lineitem", late), suppliers, func(l *item, s *supplier) match { return engine.Equal(&l.Supplier, &s.Key) },
		func(l item, s supplier) delay { return engine.Pair(l.Order, s.Name) })
	delays = engine.SemiJoinOn(delays, read[prioritized](db, "orders", where("o_orderstatus", "=", "F")),
		func(d *delay, o *prioritized) match { return engine.Equal(&d.Key, &o.Key) })
	shared := func(options ...option) engine.Dataset[spread] { // the delayed orders whose items have several suppliers
		items := engine.SemiJoinOn(read[item](db, "lineitem", options...), delays, func(l *item, d *delay) match { return engine.Equal(&l.Order, &d.Key) })
		return engine.Filter(engine.Summarize(items, func(l *item, s *spread) agg.Columns {
			return agg.Columns{agg.Key(&s.Order, &l.Order), agg.Min(&s.Lowest, &l.Supplier), agg.Max(&s.Highest, &l.Supplier)}
		}), func(s spread) bool { return s.Lowest != s.Highest })
	}
	ofOrder := func(d *delay, s *spread) match { return engine.Equal(&d.Key, &s.Order) }
	counts := engine.Count(engine.Values(engine.AntiJoinOn(engine.SemiJoinOn(delays, shared(), ofOrder), shared(late), ofOrder)))
	csvio.Write(engine.TopN(counts, 100, engine.Desc(func(c engine.KV[string, int64]) int64 { return c.Value }),
		engine.Asc(func(c engine.KV[string, int64]) string { return c.Key })), output)
}

// q22 counts the wealthy customers without orders, by country code.
func q22(db database, output string) {
	type account struct {
		Key     int64  `fletch:"c_custkey"`
		Phone   string `fletch:"c_phone"`
		Balance money  `fletch:"c_acctbal"`
	}
	type result struct {
		Code    string
		Count   int64
		Balance money
	}
	accounts := read[account](db, "customer", where("c_phone", "prefix", "13", "31", "23", "29", "30", "18", "17"), where("c_acctbal", ">", 0))
	mean := engine.Summarize(accounts, func(a *account, mean *float64) agg.Columns { return agg.Columns{agg.Mean(mean, &a.Balance)} })
	wealthy := engine.FilterWith(accounts, mean, func(a account, mean float64) bool { return a.Balance.Float64() > mean })
	idle := engine.AntiJoinOn(wealthy, read[order](db, "orders"), func(a *account, o *order) match { return engine.Equal(&a.Key, &o.Customer) })
	results := engine.Summarize(engine.Map(idle, func(a account) account { a.Phone = a.Phone[:2]; return a }), func(a *account, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Code, &a.Phone), agg.Count(&r.Count), agg.Sum(&r.Balance, &a.Balance)}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Code })), output)
}

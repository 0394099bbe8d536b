package main

import (
	"iter"
	"strings"

	"fletch/engine"
	"fletch/format/csvio"
)

// q13 counts the customers by their number of orders.
func q13(db database, output string) {
	type customer struct {
		Key int64 `fletch:"c_custkey"`
	}
	type order struct {
		Customer int64  `fletch:"o_custkey"`
		Comment  string `fletch:"o_comment"`
	}
	type result struct {
		Orders    int64 `fletch:"c_count"`
		Customers int64 `fletch:"custdist"`
	}
	usual := engine.Filter(read[order](db, "orders"), func(o order) bool { return !containsInOrder(o.Comment, "special", "requests") })
	orders := engine.Count(engine.Map(usual, func(o order) int64 { return o.Customer }), engine.Unordered())
	customers := engine.Map(read[customer](db, "customer"), func(c customer) engine.KV[int64, none] { return engine.Pair(c.Key, none{}) })
	counts := engine.Count(engine.Map(engine.LeftJoin(customers, orders), func(j engine.KV[int64, engine.Joined[none, engine.Optional[int64]]]) int64 {
		return j.Value.Right.Value
	}))
	results := engine.Map(counts, func(c engine.KV[int64, int64]) result { return result{c.Key, c.Value} })
	csvio.Write(engine.SortBy(results, engine.Desc(func(r result) int64 { return r.Customers }), engine.Desc(func(r result) int64 { return r.Orders })), output)
}

// q14 computes the share of promotions in a month's revenue.
func q14(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type part struct {
		Key  int64  `fletch:"p_partkey"`
		Type string `fletch:"p_type"`
	}
	type result struct {
		Percent float64 `fletch:"promo_revenue"`
	}
	items := read[item](db, "lineitem", where("l_shipdate", ">=", date(1995, 9, 1)), where("l_shipdate", "<", date(1995, 10, 1)))
	sales := engine.Map(items, func(l item) engine.KV[int64, amount] { return engine.Pair(l.Part, discounted(l.Price, l.Discount)) })
	promoted := engine.Map(read[part](db, "part"), func(p part) engine.KV[int64, bool] { return engine.Pair(p.Key, strings.HasPrefix(p.Type, "PROMO")) })
	shares := engine.Map(engine.Join(sales, promoted), func(j engine.KV[int64, engine.Joined[amount, bool]]) engine.KV[bool, share] {
		return engine.Pair(true, shareOf(j.Value.Left, j.Value.Right))
	})
	csvio.Write(engine.Map(engine.Reduce(shares, share.add), func(t engine.KV[bool, share]) result { return result{100 * t.Value.ratio()} }), output)
}

// q15 finds the suppliers with the highest revenue of a quarter.
func q15(db database, output string) {
	type item struct {
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type supplier struct {
		Key     int64  `fletch:"s_suppkey"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
		Phone   string `fletch:"s_phone"`
	}
	type total struct {
		Revenue amount `fletch:"total_revenue"`
	}
	type revenue = engine.KV[int64, amount]
	items := read[item](db, "lineitem", where("l_shipdate", ">=", date(1996, 1, 1)), where("l_shipdate", "<", date(1996, 4, 1)))
	revenues := engine.Sum(engine.Map(items, func(l item) revenue { return engine.Pair(l.Supplier, discounted(l.Price, l.Discount)) }), engine.Unordered())
	highest := engine.TopN(revenues, 1, engine.Desc(func(r revenue) amount { return r.Value }))
	best := engine.Broadcast(revenues, highest, func(r revenue, highest []revenue) iter.Seq[revenue] { return onlyIf(r.Value == highest[0].Value, r) })
	results := engine.Map(engine.Join(engine.KeyBy(read[supplier](db, "supplier"), func(s supplier) int64 { return s.Key }), best),
		func(j engine.KV[int64, engine.Joined[supplier, amount]]) engine.KV[supplier, total] {
			return engine.Pair(j.Value.Left, total{j.Value.Right})
		})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r engine.KV[supplier, total]) int64 { return r.Key.Key })), output)
}

// q16 counts the suppliers of each kind of part.
func q16(db database, output string) {
	type part struct {
		Key   int64  `fletch:"p_partkey"`
		Brand string `fletch:"p_brand"`
		Type  string `fletch:"p_type"`
		Size  int32  `fletch:"p_size"`
	}
	type supplier struct {
		Key     int64  `fletch:"s_suppkey"`
		Comment string `fletch:"s_comment"`
	}
	type link struct {
		Part     int64 `fletch:"ps_partkey"`
		Supplier int64 `fletch:"ps_suppkey"`
	}
	type kind struct {
		Brand string `fletch:"p_brand"`
		Type  string `fletch:"p_type"`
		Size  int32  `fletch:"p_size"`
	}
	type total struct {
		Suppliers int64 `fletch:"supplier_cnt"`
	}
	parts := engine.Filter(read[part](db, "part", where("p_brand", "!=", "Brand#45"), where("p_size", "=", 49, 14, 23, 45, 19, 3, 36, 9)),
		func(p part) bool { return !strings.HasPrefix(p.Type, "MEDIUM POLISHED") })
	kinds := engine.Map(parts, func(p part) engine.KV[int64, kind] { return engine.Pair(p.Key, kind{p.Brand, p.Type, p.Size}) })
	links := engine.Map(read[link](db, "partsupp"), func(l link) engine.KV[int64, int64] { return engine.Pair(l.Part, l.Supplier) })
	supplied := engine.Map(engine.Join(links, kinds), func(j engine.KV[int64, engine.Joined[int64, kind]]) engine.KV[int64, kind] {
		return engine.Pair(j.Value.Left, j.Value.Right)
	})
	blamed := engine.Filter(read[supplier](db, "supplier"), func(s supplier) bool { return containsInOrder(s.Comment, "Customer", "Complaints") })
	good := engine.AntiJoin(supplied, engine.Map(blamed, func(s supplier) engine.KV[int64, none] { return engine.Pair(s.Key, none{}) }))
	counts := engine.Count(engine.Map(engine.Distinct(good, engine.Unordered()), func(s engine.KV[int64, kind]) kind { return s.Value }), engine.Unordered())
	results := engine.Map(counts, func(c engine.KV[kind, int64]) engine.KV[kind, total] { return engine.Pair(c.Key, total{c.Value}) })
	csvio.Write(engine.SortBy(results, engine.Desc(func(r engine.KV[kind, total]) int64 { return r.Value.Suppliers }),
		engine.Asc(func(r engine.KV[kind, total]) kind { return r.Key })), output)
}

// q17 computes the yearly revenue from small quantities.
func q17(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Quantity money `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
	}
	type result struct {
		Yearly float64 `fletch:"avg_yearly"`
	}
	parts := db.parts(where("p_brand", "=", "Brand#23"), where("p_container", "=", "MED BOX"))
	items := engine.SemiJoin(engine.KeyBy(read[item](db, "lineitem"), func(l item) int64 { return l.Part }), parts)
	means := engine.Mean(engine.Map(items, func(l engine.KV[int64, item]) engine.KV[int64, money] { return engine.Pair(l.Key, l.Value.Quantity) }))
	small := engine.Filter(engine.Join(items, means), func(j engine.KV[int64, engine.Joined[item, float64]]) bool {
		return j.Value.Left.Quantity.Float64() < 0.2*j.Value.Right
	})
	total := engine.Sum(engine.Map(small, func(j engine.KV[int64, engine.Joined[item, float64]]) engine.KV[bool, money] {
		return engine.Pair(true, j.Value.Left.Price)
	}))
	csvio.Write(engine.Map(total, func(t engine.KV[bool, money]) result { return result{t.Value.Float64() / 7} }), output)
}

package main

import (
	"iter"
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
)

// q7 sums what two nations ship to each other, by year.
func q7(db database, output string) {
	type item struct {
		Order    int64     `fletch:"l_orderkey"`
		Supplier int64     `fletch:"l_suppkey"`
		Price    money     `fletch:"l_extendedprice"`
		Discount money     `fletch:"l_discount"`
		Shipped  time.Time `fletch:"l_shipdate"`
	}
	type sale struct {
		From   string
		Year   int
		Volume amount
	}
	type key struct {
		From string `fletch:"supp_nation"`
		To   string `fletch:"cust_nation"`
		Year int    `fletch:"l_year"`
	}
	type total struct {
		Revenue amount `fletch:"revenue"`
	}
	nations := db.nations(where("n_name", "=", "FRANCE", "GERMANY"))
	items := read[item](db, "lineitem", where("l_shipdate", ">=", date(1995, 1, 1)), where("l_shipdate", "<=", date(1996, 12, 31)))
	sales := engine.Map(engine.Join(engine.KeyBy(items, func(l item) int64 { return l.Supplier }), db.suppliersIn(nations)),
		func(j engine.KV[int64, engine.Joined[item, string]]) engine.KV[int64, sale] {
			l := j.Value.Left
			return engine.Pair(l.Order, sale{j.Value.Right, l.Shipped.Year(), discounted(l.Price, l.Discount)})
		})
	abroad := engine.Filter(engine.Join(sales, db.ordersOf(db.customersIn(nations))),
		func(j engine.KV[int64, engine.Joined[sale, string]]) bool { return j.Value.Left.From != j.Value.Right })
	totals := engine.Sum(engine.Map(abroad, func(j engine.KV[int64, engine.Joined[sale, string]]) engine.KV[key, amount] {
		return engine.Pair(key{j.Value.Left.From, j.Value.Right, j.Value.Left.Year}, j.Value.Left.Volume)
	}))
	results := engine.Map(totals, func(t engine.KV[key, amount]) engine.KV[key, total] { return engine.Pair(t.Key, total{t.Value}) })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r engine.KV[key, total]) key { return r.Key })), output)
}

// q8 computes a nation's market share in a region, by year.
func q8(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type order struct {
		Key      int64     `fletch:"o_orderkey"`
		Customer int64     `fletch:"o_custkey"`
		Date     time.Time `fletch:"o_orderdate"`
	}
	type result struct {
		Year  int     `fletch:"o_year"`
		Share float64 `fletch:"mkt_share"`
	}
	steel := engine.SemiJoin(engine.KeyBy(read[item](db, "lineitem"), func(l item) int64 { return l.Part }), db.parts(where("p_type", "=", "ECONOMY ANODIZED STEEL")))
	bySupplier := engine.Map(steel, func(l engine.KV[int64, item]) engine.KV[int64, item] { return engine.Pair(l.Value.Supplier, l.Value) })
	sales := engine.Map(engine.Join(bySupplier, db.suppliersIn(db.nations())), func(j engine.KV[int64, engine.Joined[item, string]]) engine.KV[int64, share] {
		l := j.Value.Left
		return engine.Pair(l.Order, shareOf(discounted(l.Price, l.Discount), j.Value.Right == "BRAZIL"))
	})
	orders := read[order](db, "orders", where("o_orderdate", ">=", date(1995, 1, 1)), where("o_orderdate", "<=", date(1996, 12, 31)))
	american := engine.SemiJoin(engine.KeyBy(orders, func(o order) int64 { return o.Customer }), keysOf(db.customersIn(db.nationsOf("AMERICA"))))
	years := engine.Map(american, func(o engine.KV[int64, order]) engine.KV[int64, int] {
		return engine.Pair(o.Value.Key, o.Value.Date.Year())
	})
	byYear := engine.Map(engine.Join(sales, years), func(j engine.KV[int64, engine.Joined[share, int]]) engine.KV[int, share] {
		return engine.Pair(j.Value.Right, j.Value.Left)
	})
	results := engine.Map(engine.Reduce(byYear, share.add), func(t engine.KV[int, share]) result { return result{t.Key, t.Value.ratio()} })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) int { return r.Year })), output)
}

// supply identifies a row of partsupp.
type supply struct{ Part, Supplier int64 }

// q9 sums the profit on some parts, by nation and year.
func q9(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Quantity money `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type order struct {
		Key  int64     `fletch:"o_orderkey"`
		Date time.Time `fletch:"o_orderdate"`
	}
	type source struct {
		Nation string
		Cost   money
	}
	type profit = engine.KV[string, amount] // by nation
	type key struct {
		Nation string
		Year   int
	}
	type result struct {
		Nation string `fletch:"nation"`
		Year   int    `fletch:"o_year"`
		Profit amount `fletch:"sum_profit"`
	}
	green := db.partsNamed(func(name string) bool { return strings.Contains(name, "green") })
	offers := engine.Map(engine.SemiJoin(engine.KeyBy(read[offer](db, "partsupp"), func(o offer) int64 { return o.Part }), green),
		func(o engine.KV[int64, offer]) engine.KV[int64, offer] { return engine.Pair(o.Value.Supplier, o.Value) })
	sources := engine.Map(engine.Join(offers, db.suppliersIn(db.nations())), func(j engine.KV[int64, engine.Joined[offer, string]]) engine.KV[supply, source] {
		return engine.Pair(supply{j.Value.Left.Part, j.Key}, source{j.Value.Right, j.Value.Left.Cost})
	})
	items := engine.KeyBy(read[item](db, "lineitem"), func(l item) supply { return supply{l.Part, l.Supplier} })
	profits := engine.Map(engine.Join(items, sources), func(j engine.KV[supply, engine.Joined[item, source]]) engine.KV[int64, profit] {
		l, s := j.Value.Left, j.Value.Right
		return engine.Pair(l.Order, engine.Pair(s.Nation, discounted(l.Price, l.Discount).Sub(times(s.Cost, l.Quantity))))
	})
	years := engine.Map(read[order](db, "orders"), func(o order) engine.KV[int64, int] { return engine.Pair(o.Key, o.Date.Year()) })
	totals := engine.Sum(engine.Map(engine.Join(profits, years), func(j engine.KV[int64, engine.Joined[profit, int]]) engine.KV[key, amount] {
		return engine.Pair(key{j.Value.Left.Key, j.Value.Right}, j.Value.Left.Value)
	}))
	results := engine.Map(totals, func(t engine.KV[key, amount]) result { return result{t.Key.Nation, t.Key.Year, t.Value} })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Nation }), engine.Desc(func(r result) int { return r.Year })), output)
}

// q10 finds the customers who returned the most.
func q10(db database, output string) {
	type order struct {
		Key      int64 `fletch:"o_orderkey"`
		Customer int64 `fletch:"o_custkey"`
	}
	type customer struct {
		Key     int64  `fletch:"c_custkey"`
		Name    string `fletch:"c_name"`
		Balance money  `fletch:"c_acctbal"`
		Nation  int64  `fletch:"c_nationkey"`
		Address string `fletch:"c_address"`
		Phone   string `fletch:"c_phone"`
		Comment string `fletch:"c_comment"`
	}
	type result struct {
		Key     int64  `fletch:"c_custkey"`
		Name    string `fletch:"c_name"`
		Revenue amount `fletch:"revenue"`
		Balance money  `fletch:"c_acctbal"`
		Nation  string `fletch:"n_name"`
		Address string `fletch:"c_address"`
		Phone   string `fletch:"c_phone"`
		Comment string `fletch:"c_comment"`
	}
	type loss = engine.Joined[customer, amount]
	orders := engine.Map(read[order](db, "orders", where("o_orderdate", ">=", date(1993, 10, 1)), where("o_orderdate", "<", date(1994, 1, 1))),
		func(o order) engine.KV[int64, int64] { return engine.Pair(o.Key, o.Customer) })
	returned := engine.KeyBy(read[orderItem](db, "lineitem", where("l_returnflag", "=", "R")), func(l orderItem) int64 { return l.Order })
	lost := engine.Sum(engine.Map(engine.Join(returned, orders), func(j engine.KV[int64, engine.Joined[orderItem, int64]]) engine.KV[int64, amount] {
		return engine.Pair(j.Value.Right, discounted(j.Value.Left.Price, j.Value.Left.Discount))
	}), engine.Unordered())
	losses := engine.Map(engine.Join(engine.KeyBy(read[customer](db, "customer"), func(c customer) int64 { return c.Key }), lost),
		func(j engine.KV[int64, loss]) engine.KV[int64, loss] {
			return engine.Pair(j.Value.Left.Nation, j.Value)
		})
	results := engine.Map(engine.Join(losses, db.nations()), func(j engine.KV[int64, engine.Joined[loss, string]]) result {
		c := j.Value.Left.Left
		return result{c.Key, c.Name, j.Value.Left.Right, c.Balance, j.Value.Right, c.Address, c.Phone, c.Comment}
	})
	csvio.Write(engine.TopN(results, 20, engine.Desc(func(r result) amount { return r.Revenue })), output)
}

// q11 finds the most important stock of a nation.
func q11(db database, output string) {
	type stock struct {
		Part     int64 `fletch:"ps_partkey"`
		Supplier int64 `fletch:"ps_suppkey"`
		Quantity int64 `fletch:"ps_availqty"`
		Cost     money `fletch:"ps_supplycost"`
	}
	type result struct {
		Part  int64 `fletch:"ps_partkey"`
		Value money `fletch:"value"`
	}
	suppliers := keysOf(db.suppliersIn(db.nations(where("n_name", "=", "GERMANY"))))
	german := engine.SemiJoin(engine.KeyBy(read[stock](db, "partsupp"), func(s stock) int64 { return s.Supplier }), suppliers)
	values := engine.Sum(engine.Map(german, func(s engine.KV[int64, stock]) engine.KV[int64, money] {
		return engine.Pair(s.Value.Part, s.Value.Cost.Times(s.Value.Quantity))
	}), engine.Unordered())
	total := engine.Sum(engine.Map(values, func(v engine.KV[int64, money]) engine.KV[bool, money] { return engine.Pair(true, v.Value) }))
	results := engine.Broadcast(values, total, func(v engine.KV[int64, money], total []engine.KV[bool, money]) iter.Seq[result] {
		return onlyIf(v.Value.Times(10_000).Cmp(total[0].Value) > 0, result{v.Key, v.Value})
	})
	csvio.Write(engine.SortBy(results, engine.Desc(func(r result) money { return r.Value }), engine.Asc(func(r result) int64 { return r.Part })), output)
}

// onlyIf returns a sequence of one record, or an empty one.
func onlyIf[T any](keep bool, record T) iter.Seq[T] {
	return func(yield func(T) bool) {
		if keep {
			yield(record)
		}
	}
}

// q12 counts late items by ship mode and priority.
func q12(db database, output string) {
	type item struct {
		Order   int64     `fletch:"l_orderkey"`
		Mode    string    `fletch:"l_shipmode"`
		Shipped time.Time `fletch:"l_shipdate"`
		Commit  time.Time `fletch:"l_commitdate"`
		Receipt time.Time `fletch:"l_receiptdate"`
	}
	type counts struct{ High, Low int64 }
	type result struct {
		Mode string `fletch:"l_shipmode"`
		High int64  `fletch:"high_line_count"`
		Low  int64  `fletch:"low_line_count"`
	}
	items := read[item](db, "lineitem", where("l_shipmode", "=", "MAIL", "SHIP"),
		where("l_receiptdate", ">=", date(1994, 1, 1)), where("l_receiptdate", "<", date(1995, 1, 1)))
	late := engine.Filter(items, func(l item) bool { return l.Commit.Before(l.Receipt) && l.Shipped.Before(l.Commit) })
	modes := engine.Map(late, func(l item) engine.KV[int64, string] { return engine.Pair(l.Order, l.Mode) })
	lines := engine.Map(engine.Join(engine.Map(read[prioritized](db, "orders"), prioritized.pair), modes), func(j engine.KV[int64, engine.Joined[string, string]]) engine.KV[string, counts] {
		if priority := j.Value.Left; priority == "1-URGENT" || priority == "2-HIGH" {
			return engine.Pair(j.Value.Right, counts{High: 1})
		}
		return engine.Pair(j.Value.Right, counts{Low: 1})
	})
	totals := engine.Reduce(lines, func(a, b counts) counts { return counts{a.High + b.High, a.Low + b.Low} })
	results := engine.Map(totals, func(t engine.KV[string, counts]) result { return result{t.Key, t.Value.High, t.Value.Low} })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Mode })), output)
}

package main

import (
	"strings"
	"time"

	"fletch/engine"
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
	type key struct{ Flag, Status string }
	type sums struct {
		Quantity, Price, Discount money
		Discounted                amount
		Charge                    engine.Decimal[engine.Places6]
		Count                     int64
	}
	type result struct {
		Flag         string                         `fletch:"l_returnflag"`
		Status       string                         `fletch:"l_linestatus"`
		Quantity     money                          `fletch:"sum_qty"`
		Price        money                          `fletch:"sum_base_price"`
		Discounted   amount                         `fletch:"sum_disc_price"`
		Charge       engine.Decimal[engine.Places6] `fletch:"sum_charge"`
		MeanQuantity float64                        `fletch:"avg_qty"`
		MeanPrice    float64                        `fletch:"avg_price"`
		MeanDiscount float64                        `fletch:"avg_disc"`
		Count        int64                          `fletch:"count_order"`
	}
	items := engine.Map(read[item](db, "lineitem", where("l_shipdate", "<=", date(1998, 9, 2))), func(l item) engine.KV[key, sums] {
		net := discounted(l.Price, l.Discount)
		return engine.Pair(key{l.Flag, l.Status}, sums{l.Quantity, l.Price, l.Discount, net, engine.RoundDecimal[engine.Decimal[engine.Places6]](net).Mul(one.Add(l.Tax)), 1})
	})
	totals := engine.Reduce(items, func(a, b sums) sums {
		return sums{
			a.Quantity.Add(b.Quantity), a.Price.Add(b.Price), a.Discount.Add(b.Discount),
			a.Discounted.Add(b.Discounted), a.Charge.Add(b.Charge), a.Count + b.Count,
		}
	})
	results := engine.Map(totals, func(t engine.KV[key, sums]) result {
		s, n := t.Value, float64(t.Value.Count)
		return result{
			t.Key.Flag, t.Key.Status, s.Quantity, s.Price, s.Discounted, s.Charge,
			s.Quantity.Float64() / n, s.Price.Float64() / n, s.Discount.Float64() / n, s.Count,
		}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) key { return key{r.Flag, r.Status} })), output)
}

// q2 finds the suppliers with the minimum cost.
func q2(db database, output string) {
	type part struct {
		Key   int64  `fletch:"p_partkey"`
		Maker string `fletch:"p_mfgr"`
		Type  string `fletch:"p_type"`
	}
	type supplier struct {
		Key     int64  `fletch:"s_suppkey"`
		Nation  int64  `fletch:"s_nationkey"`
		Balance money  `fletch:"s_acctbal"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
		Phone   string `fletch:"s_phone"`
		Comment string `fletch:"s_comment"`
	}
	type result struct {
		Balance money  `fletch:"s_acctbal"`
		Name    string `fletch:"s_name"`
		Nation  string `fletch:"n_name"`
		Part    int64  `fletch:"p_partkey"`
		Maker   string `fletch:"p_mfgr"`
		Address string `fletch:"s_address"`
		Phone   string `fletch:"s_phone"`
		Comment string `fletch:"s_comment"`
	}
	type made = engine.Joined[offer, string]
	type located = engine.Joined[supplier, string]
	type priced = engine.KV[money, result]
	brass := engine.Filter(read[part](db, "part", where("p_size", "=", 15)), func(p part) bool { return strings.HasSuffix(p.Type, "BRASS") })
	makers := engine.Map(brass, func(p part) engine.KV[int64, string] { return engine.Pair(p.Key, p.Maker) })
	offers := engine.Map(engine.Join(engine.KeyBy(read[offer](db, "partsupp"), func(o offer) int64 { return o.Part }), makers),
		func(j engine.KV[int64, made]) engine.KV[int64, made] {
			return engine.Pair(j.Value.Left.Supplier, j.Value)
		})
	suppliers := engine.Map(engine.Join(engine.KeyBy(read[supplier](db, "supplier"), func(s supplier) int64 { return s.Nation }), db.nationsOf("EUROPE")),
		func(j engine.KV[int64, located]) engine.KV[int64, located] {
			return engine.Pair(j.Value.Left.Key, j.Value)
		})
	byPart := engine.Map(engine.Join(offers, suppliers), func(j engine.KV[int64, engine.Joined[made, located]]) engine.KV[int64, priced] {
		o, maker, s, nation := j.Value.Left.Left, j.Value.Left.Right, j.Value.Right.Left, j.Value.Right.Right
		return engine.Pair(o.Part, engine.Pair(o.Cost, result{s.Balance, s.Name, nation, o.Part, maker, s.Address, s.Phone, s.Comment}))
	})
	least := engine.Min(engine.Map(byPart, func(p engine.KV[int64, priced]) engine.KV[int64, money] { return engine.Pair(p.Key, p.Value.Key) }))
	cheapest := engine.Filter(engine.Join(byPart, least), func(j engine.KV[int64, engine.Joined[priced, money]]) bool { return j.Value.Left.Key == j.Value.Right })
	results := engine.Map(cheapest, func(j engine.KV[int64, engine.Joined[priced, money]]) result { return j.Value.Left.Value })
	csvio.Write(engine.TopN(results, 100, engine.Desc(func(r result) money { return r.Balance }), engine.Asc(func(r result) string { return r.Nation }),
		engine.Asc(func(r result) string { return r.Name }), engine.Asc(func(r result) int64 { return r.Part })), output)
}

// offer is what a part costs at a supplier.
type offer struct {
	Part     int64 `fletch:"ps_partkey"`
	Supplier int64 `fletch:"ps_suppkey"`
	Cost     money `fletch:"ps_supplycost"`
}

// orderItem is a line item with its order.
type orderItem struct {
	Order    int64 `fletch:"l_orderkey"`
	Price    money `fletch:"l_extendedprice"`
	Discount money `fletch:"l_discount"`
}

func (l orderItem) revenue() engine.KV[int64, amount] {
	return engine.Pair(l.Order, discounted(l.Price, l.Discount))
}

// q3 finds the unshipped orders with the highest revenue.
func q3(db database, output string) {
	type customer struct {
		Key int64 `fletch:"c_custkey"`
	}
	type order struct {
		Key      int64     `fletch:"o_orderkey"`
		Customer int64     `fletch:"o_custkey"`
		Date     time.Time `fletch:"o_orderdate"`
		Priority int32     `fletch:"o_shippriority"`
	}
	type result struct {
		Order    int64  `fletch:"l_orderkey"`
		Revenue  amount `fletch:"revenue"`
		Date     string `fletch:"o_orderdate"`
		Priority int32  `fletch:"o_shippriority"`
	}
	day := date(1995, 3, 15)
	customers := engine.Map(read[customer](db, "customer", where("c_mktsegment", "=", "BUILDING")),
		func(c customer) engine.KV[int64, none] { return engine.Pair(c.Key, none{}) })
	early := engine.KeyBy(read[order](db, "orders", where("o_orderdate", "<", day)), func(o order) int64 { return o.Customer })
	orders := engine.Map(engine.SemiJoin(early, customers), func(o engine.KV[int64, order]) engine.KV[int64, order] { return engine.Pair(o.Value.Key, o.Value) })
	revenues := engine.Sum(engine.Map(read[orderItem](db, "lineitem", where("l_shipdate", ">", day)), orderItem.revenue), engine.Unordered())
	results := engine.Map(engine.Join(revenues, orders), func(j engine.KV[int64, engine.Joined[amount, order]]) result {
		return result{j.Key, j.Value.Left, j.Value.Right.Date.Format(time.DateOnly), j.Value.Right.Priority}
	})
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) amount { return r.Revenue }), engine.Asc(func(r result) string { return r.Date })), output)
}

// prioritized is an order with its priority.
type prioritized struct {
	Key      int64  `fletch:"o_orderkey"`
	Priority string `fletch:"o_orderpriority"`
}

func (o prioritized) pair() engine.KV[int64, string] { return engine.Pair(o.Key, o.Priority) }

// q4 counts the orders with a late item, by priority.
func q4(db database, output string) {
	type item struct {
		Order   int64     `fletch:"l_orderkey"`
		Commit  time.Time `fletch:"l_commitdate"`
		Receipt time.Time `fletch:"l_receiptdate"`
	}
	type result struct {
		Priority string `fletch:"o_orderpriority"`
		Count    int64  `fletch:"order_count"`
	}
	orders := read[prioritized](db, "orders", where("o_orderdate", ">=", date(1993, 7, 1)), where("o_orderdate", "<", date(1993, 10, 1)))
	late := engine.Filter(read[item](db, "lineitem"), func(l item) bool { return l.Commit.Before(l.Receipt) })
	delayed := engine.SemiJoin(engine.Map(orders, prioritized.pair), engine.Map(late, func(l item) engine.KV[int64, none] { return engine.Pair(l.Order, none{}) }))
	counts := engine.Count(engine.Map(delayed, func(o engine.KV[int64, string]) string { return o.Value }))
	results := engine.Map(counts, func(c engine.KV[string, int64]) result { return result{c.Key, c.Value} })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Priority })), output)
}

// q5 sums the revenue of local suppliers, by nation.
func q5(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type local = engine.KV[int64, string] // a supplier and a nation
	type result struct {
		Nation  string `fletch:"n_name"`
		Revenue amount `fletch:"revenue"`
	}
	asia := db.nationsOf("ASIA")
	orders := db.ordersOf(db.customersIn(asia), where("o_orderdate", ">=", date(1994, 1, 1)), where("o_orderdate", "<", date(1995, 1, 1)))
	sales := engine.Map(engine.Join(engine.KeyBy(read[item](db, "lineitem"), func(l item) int64 { return l.Order }), orders),
		func(j engine.KV[int64, engine.Joined[item, string]]) engine.KV[local, amount] {
			l := j.Value.Left
			return engine.Pair(engine.Pair(l.Supplier, j.Value.Right), discounted(l.Price, l.Discount))
		})
	suppliers := engine.Map(db.suppliersIn(asia), func(s local) engine.KV[local, none] { return engine.Pair(s, none{}) })
	totals := engine.Sum(engine.Map(engine.SemiJoin(sales, suppliers), func(s engine.KV[local, amount]) engine.KV[string, amount] { return engine.Pair(s.Key.Value, s.Value) }))
	results := engine.Map(totals, func(t engine.KV[string, amount]) result { return result{t.Key, t.Value} })
	csvio.Write(engine.SortBy(results, engine.Desc(func(r result) amount { return r.Revenue })), output)
}

// q6 forecasts the revenue that discounts cost.
func q6(db database, output string) {
	type item struct {
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	items := read[item](db, "lineitem", where("l_shipdate", ">=", date(1994, 1, 1)), where("l_shipdate", "<", date(1995, 1, 1)),
		where("l_discount", ">=", 0.05), where("l_discount", "<=", 0.07), where("l_quantity", "<", 24))
	writeRevenue(engine.Map(items, func(l item) engine.KV[bool, amount] { return engine.Pair(true, times(l.Price, l.Discount)) }), output)
}

// writeRevenue writes the sum of amounts that all have the same key.
func writeRevenue(amounts engine.Dataset[engine.KV[bool, amount]], output string) {
	type result struct {
		Revenue amount `fletch:"revenue"`
	}
	csvio.Write(engine.Map(engine.Sum(amounts), func(t engine.KV[bool, amount]) result { return result{t.Value} }), output)
}

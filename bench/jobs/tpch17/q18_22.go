package main

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
)

// q18 finds the orders with the largest quantities.
func q18(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Quantity money `fletch:"l_quantity"`
	}
	type order struct {
		Key      int64     `fletch:"o_orderkey"`
		Customer int64     `fletch:"o_custkey"`
		Date     time.Time `fletch:"o_orderdate"`
		Price    money     `fletch:"o_totalprice"`
	}
	type customer struct {
		Key  int64  `fletch:"c_custkey"`
		Name string `fletch:"c_name"`
	}
	type result struct {
		Name     string `fletch:"c_name"`
		Customer int64  `fletch:"c_custkey"`
		Order    int64  `fletch:"o_orderkey"`
		Date     string `fletch:"o_orderdate"`
		Price    money  `fletch:"o_totalprice"`
		Quantity money  `fletch:"sum_qty"`
	}
	type sized = engine.Joined[order, money]
	limit := engine.DecimalOf[money](300)
	quantities := engine.Sum(engine.Map(read[item](db, "lineitem"), func(l item) engine.KV[int64, money] { return engine.Pair(l.Order, l.Quantity) }), engine.Unordered())
	large := engine.Filter(quantities, func(q engine.KV[int64, money]) bool { return q.Value.Cmp(limit) > 0 })
	orders := engine.Map(engine.Join(engine.KeyBy(read[order](db, "orders"), func(o order) int64 { return o.Key }), large),
		func(j engine.KV[int64, sized]) engine.KV[int64, sized] {
			return engine.Pair(j.Value.Left.Customer, j.Value)
		})
	names := engine.Map(read[customer](db, "customer"), func(c customer) engine.KV[int64, string] { return engine.Pair(c.Key, c.Name) })
	results := engine.Map(engine.Join(names, orders), func(j engine.KV[int64, engine.Joined[string, sized]]) result {
		o := j.Value.Right.Left
		return result{j.Value.Left, o.Customer, o.Key, o.Date.Format(time.DateOnly), o.Price, j.Value.Right.Right}
	})
	csvio.Write(engine.TopN(results, 100, engine.Desc(func(r result) money { return r.Price }), engine.Asc(func(r result) string { return r.Date })), output)
}

// q19 sums the revenue of three kinds of parts, each in its range of quantities.
func q19(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Quantity money `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type part struct {
		Key       int64  `fletch:"p_partkey"`
		Brand     string `fletch:"p_brand"`
		Container string `fletch:"p_container"`
		Size      int32  `fletch:"p_size"`
	}
	type quantities struct{ Least, Most money }
	between := func(least, most int64) quantities {
		return quantities{engine.DecimalOf[money](least), engine.DecimalOf[money](most)}
	}
	kinds := map[string]struct {
		containers []string
		size       int32
		quantities quantities
	}{
		"Brand#12": {[]string{"SM CASE", "SM BOX", "SM PACK", "SM PKG"}, 5, between(1, 11)},
		"Brand#23": {[]string{"MED BAG", "MED BOX", "MED PKG", "MED PACK"}, 10, between(10, 20)},
		"Brand#34": {[]string{"LG CASE", "LG BOX", "LG PACK", "LG PKG"}, 15, between(20, 30)},
	}
	parts := engine.Filter(read[part](db, "part", where("p_size", ">=", 1)), func(p part) bool {
		kind := kinds[p.Brand]
		return p.Size <= kind.size && slices.Contains(kind.containers, p.Container)
	})
	ranges := engine.Map(parts, func(p part) engine.KV[int64, quantities] { return engine.Pair(p.Key, kinds[p.Brand].quantities) })
	items := read[item](db, "lineitem", where("l_shipmode", "=", "AIR", "AIR REG"), where("l_shipinstruct", "=", "DELIVER IN PERSON"))
	within := engine.Filter(engine.Join(engine.KeyBy(items, func(l item) int64 { return l.Part }), ranges), func(j engine.KV[int64, engine.Joined[item, quantities]]) bool {
		return j.Value.Left.Quantity.Cmp(j.Value.Right.Least) >= 0 && j.Value.Left.Quantity.Cmp(j.Value.Right.Most) <= 0
	})
	writeRevenue(engine.Map(within, func(j engine.KV[int64, engine.Joined[item, quantities]]) engine.KV[bool, amount] {
		return engine.Pair(true, discounted(j.Value.Left.Price, j.Value.Left.Discount))
	}), output)
}

// q20 finds the suppliers of a nation that have too much of some parts.
func q20(db database, output string) {
	type item struct {
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Quantity money `fletch:"l_quantity"`
	}
	type stock struct {
		Part     int64 `fletch:"ps_partkey"`
		Supplier int64 `fletch:"ps_suppkey"`
		Quantity int64 `fletch:"ps_availqty"`
	}
	type supplier struct {
		Key     int64  `fletch:"s_suppkey"`
		Nation  int64  `fletch:"s_nationkey"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
	}
	type result struct {
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
	}
	forest := db.partsNamed(func(name string) bool { return strings.HasPrefix(name, "forest") })
	items := read[item](db, "lineitem", where("l_shipdate", ">=", date(1994, 1, 1)), where("l_shipdate", "<", date(1995, 1, 1)))
	shipped := engine.Sum(engine.Map(engine.SemiJoin(engine.KeyBy(items, func(l item) int64 { return l.Part }), forest),
		func(l engine.KV[int64, item]) engine.KV[supply, money] {
			return engine.Pair(supply{l.Key, l.Value.Supplier}, l.Value.Quantity)
		}), engine.Unordered())
	stocks := engine.Map(read[stock](db, "partsupp"), func(s stock) engine.KV[supply, int64] { return engine.Pair(supply{s.Part, s.Supplier}, s.Quantity) })
	excess := engine.Filter(engine.Join(stocks, shipped), func(j engine.KV[supply, engine.Joined[int64, money]]) bool {
		return engine.DecimalOf[money](2*j.Value.Left).Cmp(j.Value.Right) > 0
	})
	canadian := engine.SemiJoin(engine.KeyBy(read[supplier](db, "supplier"), func(s supplier) int64 { return s.Nation }), keysOf(db.nations(where("n_name", "=", "CANADA"))))
	found := engine.SemiJoin(engine.Map(canadian, func(s engine.KV[int64, supplier]) engine.KV[int64, result] {
		return engine.Pair(s.Value.Key, result{s.Value.Name, s.Value.Address})
	}),
		engine.Map(excess, func(j engine.KV[supply, engine.Joined[int64, money]]) engine.KV[int64, none] {
			return engine.Pair(j.Key.Supplier, none{})
		}))
	results := engine.Map(found, func(s engine.KV[int64, result]) result { return s.Value })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Name })), output)
}

// lateness summarizes the items of an order. Supplier and Late hold the key of its only supplier and of its only late one: 0 if there is
// none, and several if there are more.
type lateness struct{ Supplier, Late, LateItems int64 }

const several = -1

func (a lateness) add(b lateness) lateness {
	only := func(a, b int64) int64 {
		if a == 0 || b == 0 || a == b {
			return cmp.Or(a, b)
		}
		return several
	}
	return lateness{only(a.Supplier, b.Supplier), only(a.Late, b.Late), a.LateItems + b.LateItems}
}

// q21 finds the suppliers who alone kept orders waiting.
func q21(db database, output string) {
	type item struct {
		Order    int64     `fletch:"l_orderkey"`
		Supplier int64     `fletch:"l_suppkey"`
		Commit   time.Time `fletch:"l_commitdate"`
		Receipt  time.Time `fletch:"l_receiptdate"`
	}
	type order struct {
		Key int64 `fletch:"o_orderkey"`
	}
	type supplier struct {
		Key    int64  `fletch:"s_suppkey"`
		Nation int64  `fletch:"s_nationkey"`
		Name   string `fletch:"s_name"`
	}
	type result struct {
		Name    string `fletch:"s_name"`
		Waiting int64  `fletch:"numwait"`
	}
	type wait = engine.KV[int64, int64] // an order and its late items
	byOrder := engine.Reduce(engine.Map(read[item](db, "lineitem"), func(l item) engine.KV[int64, lateness] {
		if l.Receipt.After(l.Commit) {
			return engine.Pair(l.Order, lateness{l.Supplier, l.Supplier, 1})
		}
		return engine.Pair(l.Order, lateness{Supplier: l.Supplier})
	}), lateness.add, engine.Unordered())
	alone := engine.Map(engine.Filter(byOrder, func(o engine.KV[int64, lateness]) bool { return o.Value.Supplier == several && o.Value.Late > 0 }),
		func(o engine.KV[int64, lateness]) engine.KV[int64, wait] {
			return engine.Pair(o.Value.Late, engine.Pair(o.Key, o.Value.LateItems))
		})
	saudi := engine.SemiJoin(engine.KeyBy(read[supplier](db, "supplier"), func(s supplier) int64 { return s.Nation }),
		keysOf(db.nations(where("n_name", "=", "SAUDI ARABIA"))))
	names := engine.Map(saudi, func(s engine.KV[int64, supplier]) engine.KV[int64, string] {
		return engine.Pair(s.Value.Key, s.Value.Name)
	})
	waits := engine.Map(engine.Join(alone, names), func(j engine.KV[int64, engine.Joined[wait, string]]) engine.KV[int64, engine.KV[string, int64]] {
		return engine.Pair(j.Value.Left.Key, engine.Pair(j.Value.Right, j.Value.Left.Value))
	})
	finished := engine.Map(read[order](db, "orders", where("o_orderstatus", "=", "F")), func(o order) engine.KV[int64, none] { return engine.Pair(o.Key, none{}) })
	totals := engine.Sum(engine.Map(engine.SemiJoin(waits, finished), func(w engine.KV[int64, engine.KV[string, int64]]) engine.KV[string, int64] { return w.Value }))
	results := engine.Map(totals, func(t engine.KV[string, int64]) result { return result{t.Key, t.Value} })
	csvio.Write(engine.TopN(results, 100, engine.Desc(func(r result) int64 { return r.Waiting }), engine.Asc(func(r result) string { return r.Name })), output)
}

// q22 finds wealthy customers without orders, by country code.
func q22(db database, output string) {
	type customer struct {
		Key     int64  `fletch:"c_custkey"`
		Phone   string `fletch:"c_phone"`
		Balance money  `fletch:"c_acctbal"`
	}
	type order struct {
		Customer int64 `fletch:"o_custkey"`
	}
	type sums struct {
		Count   int64
		Balance money
	}
	type result struct {
		Code    string `fletch:"cntrycode"`
		Count   int64  `fletch:"numcust"`
		Balance money  `fletch:"totacctbal"`
	}
	type account = engine.KV[string, sums] // by country code
	codes := []string{"13", "31", "23", "29", "30", "18", "17"}
	customers := engine.Filter(read[customer](db, "customer", where("c_acctbal", ">", 0)), func(c customer) bool { return slices.Contains(codes, c.Phone[:2]) })
	mean := engine.Mean(engine.Map(customers, func(c customer) engine.KV[bool, money] { return engine.Pair(true, c.Balance) }))
	wealthy := engine.Broadcast(customers, mean, func(c customer, mean []engine.KV[bool, float64]) iter.Seq[engine.KV[int64, account]] {
		return onlyIf(c.Balance.Float64() > mean[0].Value, engine.Pair(c.Key, engine.Pair(c.Phone[:2], sums{1, c.Balance})))
	})
	idle := engine.AntiJoin(wealthy, engine.Map(read[order](db, "orders"), func(o order) engine.KV[int64, none] { return engine.Pair(o.Customer, none{}) }))
	totals := engine.Reduce(engine.Map(idle, func(c engine.KV[int64, account]) account { return c.Value }),
		func(a, b sums) sums { return sums{a.Count + b.Count, a.Balance.Add(b.Balance)} })
	results := engine.Map(totals, func(t account) result { return result{t.Key, t.Value.Count, t.Value.Balance} })
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) string { return r.Code })), output)
}

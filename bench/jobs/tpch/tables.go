package main

import (
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
)

type (
	money  = engine.Decimal[engine.Places2]
	amount = engine.Decimal[engine.Places4] // the exact product of two values of money
	match  = engine.Match
)

var one, date = engine.DecimalOf[money](1), engine.NewDate

// database is a directory with a Parquet file for each table. With the build tag iceberg or delta, it has tables of that format.
type database struct {
	job *engine.Job
	dir string
}

// during selects the rows of some months.
func during(column string, first engine.Date, months int) option {
	return where(column, "between", first, first.AddDate(0, months, -1))
}

// The columns that several queries read.
type (
	nation struct {
		Key    int64  `fletch:"n_nationkey"`
		Name   string `fletch:"n_name"`
		Region int64  `fletch:"n_regionkey"`
	}
	supplier struct {
		Key    int64  `fletch:"s_suppkey"`
		Name   string `fletch:"s_name"`
		Nation int64  `fletch:"s_nationkey"`
	}
	customer struct {
		Key    int64 `fletch:"c_custkey"`
		Nation int64 `fletch:"c_nationkey"`
	}
	part struct {
		Key int64 `fletch:"p_partkey"`
	}
	offer struct {
		Part     int64 `fletch:"ps_partkey"`
		Supplier int64 `fletch:"ps_suppkey"`
		Stock    int64 `fletch:"ps_availqty"`
		Cost     money `fletch:"ps_supplycost"`
	}
	order struct {
		Key      int64       `fletch:"o_orderkey"`
		Customer int64       `fletch:"o_custkey"`
		Date     engine.Date `fletch:"o_orderdate"`
	}
	prioritized struct {
		Key      int64  `fletch:"o_orderkey"`
		Priority string `fletch:"o_orderpriority"`
	}
	orderItem struct {
		Order    int64 `fletch:"l_orderkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	suppliedItem struct {
		Order    int64 `fletch:"l_orderkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	// located is the key of a supplier, a customer or an order, with the name of its nation.
	located = engine.KV[int64, string]
	// share is a part of a sum, and the whole of it.
	share struct{ Part, Whole amount }
)

func (db database) nationsOf(name string) engine.Dataset[nation] {
	type region struct {
		Key int64 `fletch:"r_regionkey"`
	}
	regions := read[region](db, "region", where("r_name", "=", name))
	return engine.SemiJoinOn(read[nation](db, "nation"), regions, func(n *nation, r *region) match { return engine.Equal(&n.Region, &r.Key) })
}

func (db database) suppliersIn(nations engine.Dataset[nation]) engine.Dataset[located] {
	return engine.JoinOn(read[supplier](db, "supplier"), nations, func(s *supplier, n *nation) match { return engine.Equal(&s.Nation, &n.Key) },
		func(s supplier, n nation) located { return engine.Pair(s.Key, n.Name) })
}

func (db database) ordersFrom(nations engine.Dataset[nation], options ...option) engine.Dataset[located] {
	customers := engine.JoinOn(read[customer](db, "customer"), nations, func(c *customer, n *nation) match { return engine.Equal(&c.Nation, &n.Key) },
		func(c customer, n nation) located { return engine.Pair(c.Key, n.Name) })
	return engine.JoinOn(read[order](db, "orders", options...), customers, func(o *order, c *located) match { return engine.Equal(&o.Customer, &c.Key) },
		func(o order, c located) located { return engine.Pair(o.Key, c.Value) })
}

// sumByKey adds up the values of each key.
func sumByKey[K any, V agg.Number](in engine.Dataset[engine.KV[K, V]], opts ...engine.Option) engine.Dataset[engine.KV[K, V]] {
	engine.Helper()
	return engine.Summarize(in, func(kv, sum *engine.KV[K, V]) agg.Columns {
		return agg.Columns{agg.Key(&sum.Key, &kv.Key), agg.Sum(&sum.Value, &kv.Value)}
	}, opts...)
}

func discounted(price, discount money) amount {
	return engine.MulExact[amount](price, one.Sub(discount))
}

func shareOf(a amount, counts bool) share {
	if counts {
		return share{a, a}
	}
	return share{Whole: a}
}

// containsInOrder is SQL's like '%first%second%'.
func containsInOrder(s, first, second string) bool {
	_, rest, found := strings.Cut(s, first)
	return found && strings.Contains(rest, second)
}

package main

import (
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
)

type (
	money  = engine.Decimal[engine.Places2]
	amount = engine.Decimal[engine.Places4] // the exact product of two values of money
	none   = struct{}
)

var (
	one   = engine.DecimalOf[money](1)
	where = parquetio.Where
)

// database is a directory with a Parquet file for each table.
type database struct {
	job *engine.Job
	dir string
}

func read[T any](db database, table string, options ...parquetio.Option) engine.Dataset[T] {
	return parquetio.Read[T](db.job, db.dir+"/"+table+".parquet", options...)
}

// nations returns the names of nations by their keys.
func (db database) nations(options ...parquetio.Option) engine.Dataset[engine.KV[int64, string]] {
	type nation struct {
		Key  int64  `fletch:"n_nationkey"`
		Name string `fletch:"n_name"`
	}
	return engine.Map(read[nation](db, "nation", options...), func(n nation) engine.KV[int64, string] { return engine.Pair(n.Key, n.Name) })
}

// nationsOf returns the names of a region's nations by their keys.
func (db database) nationsOf(name string) engine.Dataset[engine.KV[int64, string]] {
	type region struct {
		Key int64 `fletch:"r_regionkey"`
	}
	type nation struct {
		Key    int64  `fletch:"n_nationkey"`
		Name   string `fletch:"n_name"`
		Region int64  `fletch:"n_regionkey"`
	}
	regions := engine.Map(read[region](db, "region", where("r_name", "=", name)), func(r region) engine.KV[int64, none] { return engine.Pair(r.Key, none{}) })
	nations := engine.SemiJoin(engine.KeyBy(read[nation](db, "nation"), func(n nation) int64 { return n.Region }), regions)
	return engine.Map(nations, func(n engine.KV[int64, nation]) engine.KV[int64, string] {
		return engine.Pair(n.Value.Key, n.Value.Name)
	})
}

// suppliersIn returns the suppliers of some nations: the name of the nation, by the key of the supplier.
func (db database) suppliersIn(nations engine.Dataset[engine.KV[int64, string]]) engine.Dataset[engine.KV[int64, string]] {
	type supplier struct {
		Key    int64 `fletch:"s_suppkey"`
		Nation int64 `fletch:"s_nationkey"`
	}
	return follow(engine.Map(read[supplier](db, "supplier"), func(s supplier) engine.KV[int64, int64] { return engine.Pair(s.Nation, s.Key) }), nations)
}

// customersIn is suppliersIn for customers.
func (db database) customersIn(nations engine.Dataset[engine.KV[int64, string]]) engine.Dataset[engine.KV[int64, string]] {
	type customer struct {
		Key    int64 `fletch:"c_custkey"`
		Nation int64 `fletch:"c_nationkey"`
	}
	return follow(engine.Map(read[customer](db, "customer"), func(c customer) engine.KV[int64, int64] { return engine.Pair(c.Nation, c.Key) }), nations)
}

// ordersOf returns the orders of some customers: the name of the customer's nation, by the key of the order.
func (db database) ordersOf(customers engine.Dataset[engine.KV[int64, string]], options ...parquetio.Option) engine.Dataset[engine.KV[int64, string]] {
	type order struct {
		Key      int64 `fletch:"o_orderkey"`
		Customer int64 `fletch:"o_custkey"`
	}
	return follow(engine.Map(read[order](db, "orders", options...), func(o order) engine.KV[int64, int64] { return engine.Pair(o.Customer, o.Key) }), customers)
}

// follow takes pairs of a foreign key and a row's own key, and returns the names that the foreign keys lead to, by own key.
func follow(rows engine.Dataset[engine.KV[int64, int64]], names engine.Dataset[engine.KV[int64, string]]) engine.Dataset[engine.KV[int64, string]] {
	return engine.Map(engine.Join(rows, names), func(j engine.KV[int64, engine.Joined[int64, string]]) engine.KV[int64, string] {
		return engine.Pair(j.Value.Left, j.Value.Right)
	})
}

// parts returns the keys of the parts that match.
func (db database) parts(options ...parquetio.Option) engine.Dataset[engine.KV[int64, none]] {
	type part struct {
		Key int64 `fletch:"p_partkey"`
	}
	return engine.Map(read[part](db, "part", options...), func(p part) engine.KV[int64, none] { return engine.Pair(p.Key, none{}) })
}

// partsNamed returns the keys of the parts whose names match.
func (db database) partsNamed(matches func(string) bool) engine.Dataset[engine.KV[int64, none]] {
	type part struct {
		Key  int64  `fletch:"p_partkey"`
		Name string `fletch:"p_name"`
	}
	parts := engine.Filter(read[part](db, "part"), func(p part) bool { return matches(p.Name) })
	return engine.Map(parts, func(p part) engine.KV[int64, none] { return engine.Pair(p.Key, none{}) })
}

// keysOf drops the values, as the right input of a SemiJoin or an AntiJoin should.
func keysOf[V any](in engine.Dataset[engine.KV[int64, V]]) engine.Dataset[engine.KV[int64, none]] {
	return engine.Map(in, func(p engine.KV[int64, V]) engine.KV[int64, none] { return engine.Pair(p.Key, none{}) })
}

// times multiplies exactly. Mul rounds to the places of its receiver, so that is widened first.
func times(a, b money) amount { return engine.RoundDecimal[amount](a).Mul(b) }

func discounted(price, discount money) amount { return times(price, one.Sub(discount)) }

// share is a part of a sum, and the whole of it.
type share struct{ Part, Whole amount }

func shareOf(a amount, counts bool) share {
	if counts {
		return share{a, a}
	}
	return share{Whole: a}
}

func (s share) add(t share) share { return share{s.Part.Add(t.Part), s.Whole.Add(t.Whole)} }
func (s share) ratio() float64    { return s.Part.Float64() / s.Whole.Float64() }

func date(year int, month time.Month, day int) time.Time {
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

// containsInOrder is SQL's like '%first%second%'.
func containsInOrder(s, first, second string) bool {
	_, rest, found := strings.Cut(s, first)
	return found && strings.Contains(rest, second)
}

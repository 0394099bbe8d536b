package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/parquetio"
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
	type datedOrder struct {
		Key      int64       `fletch:"o_orderkey"`
		Customer int64       `fletch:"o_custkey"`
		Date     engine.Date `fletch:"o_orderdate"`
	}
	type row struct {
		Part           part
		Supplier       supplier
		Item           item
		Order          datedOrder
		Customer       customer
		Market, Origin nation
		Region         region
	}
	type share struct{ Part, Whole amount }
	type sale = engine.KV[int, share] // by year
	orders := read[datedOrder](db, "orders", during("o_orderdate", engine.NewDate(1995, 1, 1), 24))
	nations := read[nation](db, "nation")
	america := read[region](db, "region", where("r_name", "=", "AMERICA"))
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Part, read[part](db, "part", where("p_type", "=", "ECONOMY ANODIZED STEEL"))),
			engine.In(&r.Supplier, read[supplier](db, "supplier")),
			engine.In(&r.Item, read[item](db, "lineitem"),
				engine.Equal(&r.Item.Part, &r.Part.Key), engine.Equal(&r.Item.Supplier, &r.Supplier.Key)),
			engine.In(&r.Order, orders, engine.Equal(&r.Order.Key, &r.Item.Order)),
			engine.In(&r.Customer, read[customer](db, "customer"), engine.Equal(&r.Customer.Key, &r.Order.Customer)),
			engine.In(&r.Market, nations, engine.Equal(&r.Market.Key, &r.Customer.Nation)),
			engine.In(&r.Origin, nations, engine.Equal(&r.Origin.Key, &r.Supplier.Nation)),
			engine.In(&r.Region, america, engine.Equal(&r.Region.Key, &r.Market.Region)),
		}
	})
	sales := engine.Map(rows, func(r row) sale {
		s := share{Whole: discounted(r.Item.Price, r.Item.Discount)}
		if r.Origin.Name == "BRAZIL" {
			s.Part = s.Whole
		}
		return engine.Pair(r.Order.Date.Year(), s)
	})
	years := engine.Summarize(sales, func(s, r *sale) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &s.Key), agg.Sum(&r.Value.Part, &s.Value.Part), agg.Sum(&r.Value.Whole, &s.Value.Whole)}
	})
	sorted := engine.SortBy(years, engine.Asc(func(s sale) int { return s.Key }))
	csvio.Write(engine.MapValues(sorted, func(s share) float64 { return s.Part.Float64() / s.Whole.Float64() }), output)
}

// q9 sums the profit of some parts, by nation and year.
func q9(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Part     int64 `fletch:"l_partkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Quantity money `fletch:"l_quantity"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type datedOrder struct {
		Key  int64       `fletch:"o_orderkey"`
		Date engine.Date `fletch:"o_orderdate"`
	}
	type row struct {
		Part     part
		Supplier supplier
		Item     item
		Offer    offer
		Order    datedOrder
		Nation   nation
	}
	type profit struct {
		Nation string
		Year   int
		Amount amount
	}
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Part, read[part](db, "part", where("p_name", "contains", "green"))),
			engine.In(&r.Supplier, read[supplier](db, "supplier")),
			engine.In(&r.Item, read[item](db, "lineitem"),
				engine.Equal(&r.Item.Part, &r.Part.Key), engine.Equal(&r.Item.Supplier, &r.Supplier.Key)),
			engine.In(&r.Offer, read[offer](db, "partsupp"),
				engine.Equal(&r.Offer.Part, &r.Item.Part), engine.Equal(&r.Offer.Supplier, &r.Item.Supplier)),
			engine.In(&r.Order, read[datedOrder](db, "orders"), engine.Equal(&r.Order.Key, &r.Item.Order)),
			engine.In(&r.Nation, read[nation](db, "nation"), engine.Equal(&r.Nation.Key, &r.Supplier.Nation)),
		}
	})
	profits := engine.Map(rows, func(r row) profit {
		cost := engine.MulExact[amount](r.Offer.Cost, r.Item.Quantity)
		return profit{r.Nation.Name, r.Order.Date.Year(), discounted(r.Item.Price, r.Item.Discount).Sub(cost)}
	})
	results := engine.Summarize(profits, func(p, r *profit) agg.Columns {
		return agg.Columns{agg.Key(&r.Nation, &p.Nation), agg.Key(&r.Year, &p.Year), agg.Sum(&r.Amount, &p.Amount)}
	})
	csvio.Write(engine.SortBy(results,
		engine.Asc(func(r profit) string { return r.Nation }), engine.Desc(func(r profit) int { return r.Year })), output)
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
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type row struct {
		Customer contact
		Order    order
		Item     item
		Nation   nation
	}
	type loss struct {
		Key                             int64
		Name                            string
		Revenue                         amount
		Balance                         money
		Nation, Address, Phone, Comment string
	}
	orders := read[order](db, "orders", during("o_orderdate", engine.NewDate(1993, 10, 1), 3))
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Customer, read[contact](db, "customer")),
			engine.In(&r.Order, orders, engine.Equal(&r.Order.Customer, &r.Customer.Key)),
			engine.In(&r.Item, read[item](db, "lineitem", where("l_returnflag", "=", "R")), engine.Equal(&r.Item.Order, &r.Order.Key)),
			engine.In(&r.Nation, read[nation](db, "nation"), engine.Equal(&r.Nation.Key, &r.Customer.Nation)),
		}
	})
	losses := engine.Map(rows, func(r row) loss {
		c := r.Customer
		return loss{c.Key, c.Name, discounted(r.Item.Price, r.Item.Discount), c.Balance, r.Nation.Name, c.Address, c.Phone, c.Comment}
	})
	results := engine.Summarize(losses, func(l, r *loss) agg.Columns {
		return agg.Columns{
			agg.Key(&r.Key, &l.Key), agg.Key(&r.Name, &l.Name), agg.Key(&r.Balance, &l.Balance), agg.Key(&r.Phone, &l.Phone),
			agg.Key(&r.Nation, &l.Nation), agg.Key(&r.Address, &l.Address), agg.Key(&r.Comment, &l.Comment),
			agg.Sum(&r.Revenue, &l.Revenue),
		}
	})
	csvio.Write(engine.TopN(results, 20, engine.Desc(func(r loss) amount { return r.Revenue })), output)
}

// q21 counts how often each supplier alone kept an order of several suppliers waiting.
func q21(db database, output string) {
	type namedSupplier struct {
		Key    int64  `fletch:"s_suppkey"`
		Name   string `fletch:"s_name"`
		Nation int64  `fletch:"s_nationkey"`
	}
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Supplier int64 `fletch:"l_suppkey"`
	}
	type orderKey struct {
		Key int64 `fletch:"o_orderkey"`
	}
	type row struct {
		Supplier namedSupplier
		Item     item
		Order    orderKey
		Nation   nation
	}
	type count = engine.KV[string, int64]
	late := read[item](db, "lineitem", where("l_receiptdate", ">", parquetio.Column("l_commitdate")))
	nations := read[nation](db, "nation", where("n_name", "=", "SAUDI ARABIA"))
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Supplier, read[namedSupplier](db, "supplier")),
			engine.In(&r.Item, late, engine.Equal(&r.Item.Supplier, &r.Supplier.Key)),
			engine.In(&r.Order, read[orderKey](db, "orders", where("o_orderstatus", "=", "F")), engine.Equal(&r.Order.Key, &r.Item.Order)),
			engine.In(&r.Nation, nations, engine.Equal(&r.Nation.Key, &r.Supplier.Nation)),
		}
	})
	fromAnother := func(r *row, other *item) engine.Match {
		differs := engine.If(&r.Item.Supplier, &other.Supplier, func(a, b int64) bool { return a != b })
		return engine.Equal(&r.Item.Order, &other.Order).And(differs)
	}
	alone := engine.AntiJoinOn(engine.SemiJoinOn(rows, read[item](db, "lineitem"), fromAnother), late, fromAnother)
	counts := engine.Count(engine.Map(alone, func(r row) string { return r.Supplier.Name }))
	csvio.Write(engine.TopN(counts, 100,
		engine.Desc(func(c count) int64 { return c.Value }), engine.Asc(func(c count) string { return c.Key })), output)
}

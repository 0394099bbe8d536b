package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// q2 finds the suppliers with the minimum cost. The subquery has the same rows as the join, so it is an aggregate of them.
func q2(db database, output string) {
	type made struct {
		Key   int64  `fletch:"p_partkey"`
		Maker string `fletch:"p_mfgr"`
	}
	type contact struct {
		Key     int64  `fletch:"s_suppkey"`
		Nation  int64  `fletch:"s_nationkey"`
		Balance money  `fletch:"s_acctbal"`
		Name    string `fletch:"s_name"`
		Address string `fletch:"s_address"`
		Phone   string `fletch:"s_phone"`
		Comment string `fletch:"s_comment"`
	}
	type row struct {
		Part     made
		Supplier contact
		Offer    offer
		Nation   nation
		Region   region
	}
	type cost = engine.KV[int64, money] // by part
	type result struct {
		Balance                        money
		Name, Nation                   string
		Part                           int64
		Maker, Address, Phone, Comment string
	}
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Part, read[made](db, "part", where("p_size", "=", 15), where("p_type", "suffix", "BRASS"))),
			engine.In(&r.Supplier, read[contact](db, "supplier")),
			engine.In(&r.Offer, read[offer](db, "partsupp"),
				engine.Equal(&r.Offer.Part, &r.Part.Key), engine.Equal(&r.Offer.Supplier, &r.Supplier.Key)),
			engine.In(&r.Nation, read[nation](db, "nation"), engine.Equal(&r.Nation.Key, &r.Supplier.Nation)),
			engine.In(&r.Region, read[region](db, "region", where("r_name", "=", "EUROPE")), engine.Equal(&r.Region.Key, &r.Nation.Region)),
		}
	})
	least := engine.Summarize(rows, func(r *row, c *cost) agg.Columns {
		return agg.Columns{agg.Key(&c.Key, &r.Part.Key), agg.Min(&c.Value, &r.Offer.Cost)}
	})
	results := engine.JoinOn(rows, least,
		func(r *row, c *cost) engine.Match {
			return engine.Equal(&r.Part.Key, &c.Key).And(engine.Equal(&r.Offer.Cost, &c.Value))
		},
		func(r row, _ cost) result {
			s := r.Supplier
			return result{s.Balance, s.Name, r.Nation.Name, r.Part.Key, r.Part.Maker, s.Address, s.Phone, s.Comment}
		})
	csvio.Write(engine.TopN(results, 100, engine.Desc(func(r result) money { return r.Balance }),
		engine.Asc(func(r result) string { return r.Nation }), engine.Asc(func(r result) result { return r })), output)
}

// q5 sums the revenue of local suppliers, by nation.
func q5(db database, output string) {
	type item struct {
		Order    int64 `fletch:"l_orderkey"`
		Supplier int64 `fletch:"l_suppkey"`
		Price    money `fletch:"l_extendedprice"`
		Discount money `fletch:"l_discount"`
	}
	type row struct {
		Customer customer
		Order    order
		Item     item
		Supplier supplier
		Nation   nation
		Region   region
	}
	type revenue = engine.KV[string, amount]
	orders := read[order](db, "orders", during("o_orderdate", engine.NewDate(1994, 1, 1), 12))
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Customer, read[customer](db, "customer")),
			engine.In(&r.Order, orders, engine.Equal(&r.Order.Customer, &r.Customer.Key)),
			engine.In(&r.Item, read[item](db, "lineitem"), engine.Equal(&r.Item.Order, &r.Order.Key)),
			engine.In(&r.Supplier, read[supplier](db, "supplier"),
				engine.Equal(&r.Supplier.Key, &r.Item.Supplier), engine.Equal(&r.Supplier.Nation, &r.Customer.Nation)),
			engine.In(&r.Nation, read[nation](db, "nation"), engine.Equal(&r.Nation.Key, &r.Supplier.Nation)),
			engine.In(&r.Region, read[region](db, "region", where("r_name", "=", "ASIA")), engine.Equal(&r.Region.Key, &r.Nation.Region)),
		}
	})
	sales := engine.Map(rows, func(r row) revenue { return engine.Pair(r.Nation.Name, discounted(r.Item.Price, r.Item.Discount)) })
	sums := engine.Summarize(sales, func(s, sum *revenue) agg.Columns {
		return agg.Columns{agg.Key(&sum.Key, &s.Key), agg.Sum(&sum.Value, &s.Value)}
	})
	csvio.Write(engine.SortBy(sums, engine.Desc(func(r revenue) amount { return r.Value })), output)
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
	type row struct {
		Supplier supplier
		Item     item
		Order    order
		Customer customer
		From, To nation
	}
	type trade struct {
		From, To string
		Year     int
		Revenue  amount
	}
	items := read[item](db, "lineitem", during("l_shipdate", engine.NewDate(1995, 1, 1), 24))
	nations := read[nation](db, "nation", where("n_name", "=", "FRANCE", "GERMANY"))
	rows := joinAll(db, func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Supplier, read[supplier](db, "supplier")),
			engine.In(&r.Item, items, engine.Equal(&r.Item.Supplier, &r.Supplier.Key)),
			engine.In(&r.Order, read[order](db, "orders"), engine.Equal(&r.Order.Key, &r.Item.Order)),
			engine.In(&r.Customer, read[customer](db, "customer"), engine.Equal(&r.Customer.Key, &r.Order.Customer)),
			engine.In(&r.From, nations, engine.Equal(&r.From.Key, &r.Supplier.Nation)),
			engine.In(&r.To, nations, engine.Equal(&r.To.Key, &r.Customer.Nation),
				engine.If(&r.To.Name, &r.From.Name, func(to, from string) bool { return to != from })),
		}
	})
	trades := engine.Map(rows, func(r row) trade {
		return trade{r.From.Name, r.To.Name, r.Item.Shipped.Year(), discounted(r.Item.Price, r.Item.Discount)}
	})
	results := engine.Summarize(trades, func(t, r *trade) agg.Columns {
		return agg.Columns{agg.Key(&r.From, &t.From), agg.Key(&r.To, &t.To), agg.Key(&r.Year, &t.Year), agg.Sum(&r.Revenue, &t.Revenue)}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r trade) trade { return r })), output)
}

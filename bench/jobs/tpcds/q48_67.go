package main

import (
	"iter"
	"slices"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/source"
)

// q48 sums the quantities of sales whose price and profit are in ranges that depend on the customer.
func q48(db database, output string) {
	type sale struct {
		Day      integer `fletch:"ss_sold_date_sk"`
		Store    integer `fletch:"ss_store_sk"`
		Profile  integer `fletch:"ss_cdemo_sk"`
		Address  integer `fletch:"ss_addr_sk"`
		Quantity integer `fletch:"ss_quantity"`
		Price    money   `fletch:"ss_sales_price"`
		Profit   money   `fletch:"ss_net_profit"`
	}
	type profile struct {
		Key    int64  `fletch:"cd_demo_sk"`
		Status string `fletch:"cd_marital_status"`
	}
	type address struct {
		Key   int64  `fletch:"ca_address_sk"`
		State string `fletch:"ca_state"`
	}
	type result struct{ Quantity integer }
	prices := map[string][2]int64{"M": {100, 150}, "D": {50, 100}, "S": {150, 200}}
	profits := map[string][2]int64{"CO": {0, 2000}, "OH": {0, 2000}, "TX": {0, 2000}, "OR": {150, 3000}, "MN": {150, 3000}, "KY": {150, 3000},
		"VA": {50, 25000}, "CA": {50, 25000}, "MS": {50, 25000}}
	kind := func(status, education string) option {
		return allOf(where("cd_marital_status", "=", status), where("cd_education_status", "=", education))
	}
	profiles := read[profile](db, "customer_demographics", anyOf(kind("M", "4 yr Degree"), kind("D", "2 yr Degree"), kind("S", "College")))
	addresses := read[address](db, "customer_address", where("ca_state", "=", "CO", "OH", "TX", "OR", "MN", "KY", "VA", "CA", "MS"),
		where("ca_country", "=", "United States"))
	sales := read[sale](db, "store_sales", where("ss_sales_price", "between", 50, 200), where("ss_net_profit", "between", 0, 25000))
	sales = among(sales, db.days(where("d_year", "=", 2000)), func(s *sale) *integer { return &s.Day })
	sales = among(sales, keys[storeKey](db, "store"), func(s *sale) *integer { return &s.Store })
	within := func(ranges map[string][2]int64) func(money, string) bool {
		return func(m money, name string) bool { return between(m, ranges[name][0], ranges[name][1]) }
	}
	sales = engine.SemiJoinOn(sales, profiles, func(s *sale, p *profile) match {
		return engine.Equal(&s.Profile.Value, &p.Key).And(engine.If(&s.Price, &p.Status, within(prices)))
	})
	sales = engine.SemiJoinOn(sales, addresses, func(s *sale, a *address) match {
		return engine.Equal(&s.Address.Value, &a.Key).And(engine.If(&s.Profit, &a.State, within(profits)))
	})
	csvio.Write(engine.Summarize(sales, func(s *sale, r *result) agg.Columns {
		return agg.Columns{agg.Sum(&r.Quantity.Value, &s.Quantity.Value)}
	}), output)
}

// q56 sums the sales of items in certain colors over all three channels.
func q56(db database, output string) {
	type sale struct {
		Day, Address integer
		Item         int64
		Price        money
	}
	type result struct {
		ID    string
		Price money
	}
	days := db.days(where("d_year", "=", 2001), where("d_moy", "=", 2))
	items := engine.SemiJoinOn(read[itemID](db, "item"), read[itemID](db, "item", where("i_color", "=", "slate", "blanched", "burnished")),
		func(i, colored *itemID) match { return engine.Equal(&i.ID, &colored.ID) })
	channel := func(table, prefix, address string) engine.Dataset[sale] {
		return read[sale](db, table, source.Column("Day", prefix+"sold_date_sk"), source.Column("Address", prefix+address),
			source.Column("Item", prefix+"item_sk"), source.Column("Price", prefix+"ext_sales_price"))
	}
	sales := engine.Union(channel("store_sales", "ss_", "addr_sk"), channel("catalog_sales", "cs_", "bill_addr_sk"), channel("web_sales", "ws_", "bill_addr_sk"))
	sales = among(sales, days, func(s *sale) *integer { return &s.Day })
	sales = among(sales, keys[addressKey](db, "customer_address", where("ca_gmt_offset", "=", -5)), func(s *sale) *integer { return &s.Address })
	named := engine.JoinOn(sales, items, func(s *sale, i *itemID) match { return engine.Equal(&s.Item, &i.Key) },
		func(s sale, i itemID) result { return result{i.ID, s.Price} })
	results := engine.Summarize(named, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.ID, &s.ID), agg.Sum(&r.Price.Value, &s.Price.Value)}
	})
	writeFirst(results, output, engine.Asc(func(r result) money { return r.Price }))
}

// q65 finds the items with at most a tenth of the mean revenue in a store.
func q65(db database, output string) {
	type total struct {
		Store   integer
		Item    int64
		Revenue money
	}
	type sale struct {
		Store   integer `fletch:"ss_store_sk"`
		Item    int64   `fletch:"ss_item_sk"`
		Revenue money   `fletch:"ss_sales_price"`
		Day     integer `fletch:"ss_sold_date_sk"`
	}
	type store struct {
		Key  int64 `fletch:"s_store_sk"`
		Name text  `fletch:"s_store_name"`
	}
	type item struct {
		Key         int64 `fletch:"i_item_sk"`
		Description text  `fletch:"i_item_desc"`
		Price       money `fletch:"i_current_price"`
		Cost        money `fletch:"i_wholesale_cost"`
		Brand       text  `fletch:"i_brand"`
	}
	type usual struct {
		Store integer
		Mean  float64
	}
	type compared struct {
		total
		Mean float64
		Name text
	}
	type result struct {
		Name, Description    text
		Revenue, Price, Cost money
		Brand                text
	}
	sales := among(read[sale](db, "store_sales"), db.days(where("d_month_seq", "between", 1176, 1187)), func(s *sale) *integer { return &s.Day })
	totals := engine.Summarize(sales, func(s *sale, r *total) agg.Columns {
		return agg.Columns{agg.Key(&r.Store, &s.Store), agg.Key(&r.Item, &s.Item), agg.Sum(&r.Revenue.Value, &s.Revenue.Value)}
	})
	means := engine.Summarize(totals, func(s *total, r *usual) agg.Columns {
		return agg.Columns{agg.Key(&r.Store, &s.Store), agg.Mean(&r.Mean, &s.Revenue.Value)}
	})
	all := engine.JoinOn(totals, means, func(t *total, u *usual) match { return engine.Equal(&t.Store.Value, &u.Store.Value) },
		func(t total, u usual) compared { return compared{total: t, Mean: u.Mean} })
	low := engine.Filter(all, func(c compared) bool { return c.Revenue.Valid && c.Revenue.Value.Float64() <= 0.1*c.Mean })
	low = engine.JoinOn(low, read[store](db, "store"), func(c *compared, s *store) match { return engine.Equal(&c.Store.Value, &s.Key) },
		func(c compared, s store) compared { c.Name = s.Name; return c })
	writeFirst(engine.JoinOn(low, read[item](db, "item"), func(c *compared, i *item) match { return engine.Equal(&c.Item, &i.Key) },
		func(c compared, i item) result {
			return result{c.Name, i.Description, c.Revenue, i.Price, i.Cost, i.Brand}
		}), output)
}

// q67 rolls up sales by eight keys, and keeps the first hundred ranks of each category.
func q67(db database, output string) {
	type sale struct {
		Day      integer `fletch:"ss_sold_date_sk"`
		Item     int64   `fletch:"ss_item_sk"`
		Store    integer `fletch:"ss_store_sk"`
		Quantity integer `fletch:"ss_quantity"`
		Price    money   `fletch:"ss_sales_price"`
	}
	type period struct{ Year, Quarter, Month integer }
	type day struct {
		Year    integer `fletch:"d_year"`
		Quarter integer `fletch:"d_qoy"`
		Month   integer `fletch:"d_moy"`
		Key     int64   `fletch:"d_date_sk"`
	}
	type product struct{ Category, Class, Brand, Name text }
	type item struct {
		Category text  `fletch:"i_category"`
		Class    text  `fletch:"i_class"`
		Brand    text  `fletch:"i_brand"`
		Name     text  `fletch:"i_product_name"`
		Key      int64 `fletch:"i_item_sk"`
	}
	type store struct {
		Key int64 `fletch:"s_store_sk"`
		ID  text  `fletch:"s_store_id"`
	}
	type line struct {
		period
		Item    int64
		Store   integer
		StoreID text
		Sales   decimal
	}
	type total struct {
		product
		period
		StoreID text
		Sales   decimal
	}
	type result struct {
		total
		Rank int64
	}
	lines := engine.JoinOn(read[sale](db, "store_sales"), read[day](db, "date_dim", months2000),
		func(s *sale, d *day) match { return engine.Equal(&s.Day.Value, &d.Key) },
		func(s sale, d day) line {
			return line{period{d.Year, d.Quarter, d.Month}, s.Item, s.Store, text{}, orZero(s.Price).Times(orZero(s.Quantity))}
		})
	lines = engine.JoinOn(lines, read[store](db, "store"), func(l *line, s *store) match { return engine.Equal(&l.Store.Value, &s.Key) },
		func(l line, s store) line { l.StoreID = s.ID; return l })
	totals := engine.JoinOn(lines, read[item](db, "item"), func(l *line, i *item) match { return engine.Equal(&l.Item, &i.Key) },
		func(l line, i item) total {
			return total{product{i.Category, i.Class, i.Brand, i.Name}, l.period, l.StoreID, l.Sales}
		})
	levels := engine.Summarize(totals, func(s, r *total) agg.Columns {
		return agg.Columns{agg.Sum(&r.Sales, &s.Sales), agg.Rollup(agg.Key(&r.Category, &s.Category), agg.Key(&r.Class, &s.Class), agg.Key(&r.Brand, &s.Brand),
			agg.Key(&r.Name, &s.Name), agg.Key(&r.Year, &s.Year), agg.Key(&r.Quarter, &s.Quarter), agg.Key(&r.Month, &s.Month), agg.Key(&r.StoreID, &s.StoreID))}
	}, engine.Unordered())
	best := engine.Summarize(levels, func(t *total, r *engine.KV[text, []total]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &t.Category), agg.WithTies(agg.Top(&r.Value, t, &t.Sales, 100))}
	})
	writeFirst(engine.FlatMap(engine.Values(best), func(all []total) iter.Seq[result] {
		return ranked(slices.Values(all), 100, func(t total) decimal { return t.Sales }, func(t total, rank int64) result { return result{t, rank} })
	}), output)
}

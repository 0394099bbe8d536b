package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// visit has the columns of a sale that queries 88 and 96 read.
type visit struct {
	Time      integer `fletch:"ss_sold_time_sk"`
	Household integer `fletch:"ss_hdemo_sk"`
	Store     integer `fletch:"ss_store_sk"`
}

func (db database) visitsOf(households option) engine.Dataset[visit] {
	visits := among(read[visit](db, "store_sales"), keys[householdKey](db, "household_demographics", households), func(v *visit) *integer { return &v.Household })
	return among(visits, keys[storeKey](db, "store", where("s_store_name", "=", "ese")), func(v *visit) *integer { return &v.Store })
}

// q88 counts the sales in each half hour from 8:30 to 12:30.
func q88(db database, output string) {
	type moment struct {
		Key    int64 `fletch:"t_time_sk"`
		Hour   int64 `fletch:"t_hour"`
		Minute int64 `fletch:"t_minute"`
	}
	type result struct{ At830, At900, At930, At1000, At1030, At1100, At1130, At1200 int64 }
	family := func(dependents int) option {
		return allOf(where("hd_dep_count", "=", dependents), where("hd_vehicle_count", "<=", dependents+2))
	}
	visits, morning := db.visitsOf(anyOf(family(4), family(2), family(0))), read[moment](db, "time_dim", where("t_hour", "between", 8, 12))
	ones := engine.JoinOn(visits, morning, func(v *visit, m *moment) match { return engine.Equal(&v.Time.Value, &m.Key) }, func(_ visit, m moment) result {
		at := func(hour, minute int64) int64 { return oneIf(m.Hour == hour && m.Minute/30 == minute/30) }
		return result{at(8, 30), at(9, 0), at(9, 30), at(10, 0), at(10, 30), at(11, 0), at(11, 30), at(12, 0)}
	})
	csvio.Write(engine.Summarize(ones, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Sum(&r.At830, &s.At830), agg.Sum(&r.At900, &s.At900), agg.Sum(&r.At930, &s.At930), agg.Sum(&r.At1000, &s.At1000),
			agg.Sum(&r.At1030, &s.At1030), agg.Sum(&r.At1100, &s.At1100), agg.Sum(&r.At1130, &s.At1130), agg.Sum(&r.At1200, &s.At1200)}
	}), output)
}

// q93 sums what customers kept of the purchases that they returned for one reason. The condition on the reason makes the outer join an inner one.
func q93(db database, output string) {
	type sale struct {
		Item     int64   `fletch:"ss_item_sk"`
		Ticket   int64   `fletch:"ss_ticket_number"`
		Customer integer `fletch:"ss_customer_sk"`
		Quantity integer `fletch:"ss_quantity"`
		Price    money   `fletch:"ss_sales_price"`
	}
	type refund struct {
		Item     int64   `fletch:"sr_item_sk"`
		Ticket   int64   `fletch:"sr_ticket_number"`
		Reason   integer `fletch:"sr_reason_sk"`
		Quantity integer `fletch:"sr_return_quantity"`
	}
	type result struct {
		Customer integer
		Sales    money
	}
	reasons := keys[reasonKey](db, "reason", where("r_reason_desc", "=", "Package was damaged"))
	refunds := among(read[refund](db, "store_returns"), reasons, func(r *refund) *integer { return &r.Reason })
	kept := engine.JoinOn(read[sale](db, "store_sales"), refunds,
		func(s *sale, r *refund) match {
			return engine.Equal(&s.Item, &r.Item).And(engine.Equal(&s.Ticket, &r.Ticket))
		},
		func(s sale, r refund) result {
			return result{s.Customer, money{Value: orZero(s.Price).Times(orZero(s.Quantity) - orZero(r.Quantity)), Valid: s.Price.Valid && s.Quantity.Valid}}
		})
	results := engine.Summarize(kept, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Customer, &s.Customer), agg.Sum(&r.Sales.Value, &s.Sales.Value)}
	})
	writeFirst(results, output, engine.Asc(func(r result) money { return r.Sales }))
}

// q94 sums the web orders that were shipped from several warehouses and not returned.
func q94(db database, output string) {
	type shipment struct {
		Order     int64   `fletch:"ws_order_number"`
		Warehouse integer `fletch:"ws_warehouse_sk"`
	}
	type sale struct {
		Order     int64   `fletch:"ws_order_number"`
		Warehouse integer `fletch:"ws_warehouse_sk"`
		Day       integer `fletch:"ws_ship_date_sk"`
		Address   integer `fletch:"ws_ship_addr_sk"`
		Site      integer `fletch:"ws_web_site_sk"`
		Cost      money   `fletch:"ws_ext_ship_cost"`
		Profit    money   `fletch:"ws_net_profit"`
	}
	type refund struct {
		Order int64 `fletch:"wr_order_number"`
	}
	type result struct {
		Orders       int64
		Cost, Profit money
	}
	sales := among(read[sale](db, "web_sales"), db.days(where("d_date", "between", date(1999, 2, 1), date(1999, 4, 2))), func(s *sale) *integer { return &s.Day })
	sales = among(sales, keys[addressKey](db, "customer_address", where("ca_state", "=", "IL")), func(s *sale) *integer { return &s.Address })
	sales = among(sales, keys[siteKey](db, "web_site", where("web_company_name", "=", "pri")), func(s *sale) *integer { return &s.Site })
	sales = engine.SemiJoinOn(sales, read[shipment](db, "web_sales"), func(s *sale, o *shipment) match {
		return engine.Equal(&s.Order, &o.Order).And(engine.If(&s.Warehouse, &o.Warehouse, differ))
	})
	sales = engine.AntiJoinOn(sales, read[refund](db, "web_returns"), func(s *sale, r *refund) match { return engine.Equal(&s.Order, &r.Order) })
	csvio.Write(engine.Summarize(sales, func(s *sale, r *result) agg.Columns {
		return agg.Columns{agg.CountDistinct(&r.Orders, &s.Order), agg.Sum(&r.Cost.Value, &s.Cost.Value), agg.Sum(&r.Profit.Value, &s.Profit.Value)}
	}), output)
}

// q96 counts the sales to large households in half an hour of the evening.
func q96(db database, output string) {
	type result struct{ Count int64 }
	evening := keys[timeKey](db, "time_dim", where("t_hour", "=", 20), where("t_minute", ">=", 30))
	visits := among(db.visitsOf(where("hd_dep_count", "=", 7)), evening, func(v *visit) *integer { return &v.Time })
	csvio.Write(engine.Summarize(visits, func(_ *visit, r *result) agg.Columns { return agg.Columns{agg.Count(&r.Count)} }), output)
}

// q97 counts the pairs of customer and item that occur in stores, in the catalog, and in both.
func q97(db database, output string) {
	type inStore struct {
		Day      integer `fletch:"ss_sold_date_sk"`
		Customer integer `fletch:"ss_customer_sk"`
		Item     int64   `fletch:"ss_item_sk"`
	}
	type byCatalog struct {
		Day      integer `fletch:"cs_sold_date_sk"`
		Customer integer `fletch:"cs_bill_customer_sk"`
		Item     int64   `fletch:"cs_item_sk"`
	}
	type pair struct {
		Customer integer
		Item     int64
	}
	type result struct{ Store, Catalog, Both int64 }
	days := db.days(months2000)
	store := engine.Map(among(read[inStore](db, "store_sales"), days, func(s *inStore) *integer { return &s.Day }),
		func(s inStore) pair { return pair{s.Customer, s.Item} })
	catalog := engine.Map(among(read[byCatalog](db, "catalog_sales"), days, func(s *byCatalog) *integer { return &s.Day }),
		func(s byCatalog) pair { return pair{s.Customer, s.Item} })
	ones := engine.FullJoinOn(engine.Distinct(store, engine.Unordered()), engine.Distinct(catalog, engine.Unordered()),
		func(s, c *pair) match {
			return engine.Equal(&s.Customer.Value, &c.Customer.Value).And(engine.Equal(&s.Item, &c.Item))
		},
		func(left, right engine.Optional[pair]) result {
			s, c := orZero(left).Customer.Valid, orZero(right).Customer.Valid
			return result{oneIf(s && !c), oneIf(c && !s), oneIf(s && c)}
		})
	csvio.Write(engine.Summarize(ones, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Sum(&r.Store, &s.Store), agg.Sum(&r.Catalog, &s.Catalog), agg.Sum(&r.Both, &s.Both)}
	}), output)
}

// q98 reports each item's share of the revenue of its class.
func q98(db database, output string) {
	type product struct {
		Category, Class text
		ID              string
		Description     text
		Price           money
	}
	type item struct {
		Category    text   `fletch:"i_category"`
		Class       text   `fletch:"i_class"`
		ID          string `fletch:"i_item_id"`
		Description text   `fletch:"i_item_desc"`
		Price       money  `fletch:"i_current_price"`
		Key         int64  `fletch:"i_item_sk"`
	}
	type total struct {
		product
		Revenue money
	}
	type class struct {
		Class   text
		Revenue money
	}
	type result struct {
		total
		Percent float
	}
	days := db.days(where("d_date", "between", date(1999, 2, 22), date(1999, 3, 24)))
	items := read[item](db, "item", where("i_category", "=", "Sports", "Books", "Home"))
	sales := among(read[storeSale](db, "store_sales"), days, func(s *storeSale) *integer { return &s.Day })
	totals := engine.JoinOn(sales, items, func(s *storeSale, i *item) match { return engine.Equal(&s.Item, &i.Key) },
		func(s storeSale, i item) total {
			return total{product{i.Category, i.Class, i.ID, i.Description, i.Price}, s.Price}
		})
	totals = engine.Summarize(totals, func(s, r *total) agg.Columns {
		return agg.Columns{agg.Key(&r.Category, &s.Category), agg.Key(&r.Class, &s.Class), agg.Key(&r.ID, &s.ID), agg.Key(&r.Description, &s.Description),
			agg.Key(&r.Price, &s.Price), agg.Sum(&r.Revenue.Value, &s.Revenue.Value)}
	})
	classes := engine.Summarize(totals, func(s *total, r *class) agg.Columns {
		return agg.Columns{agg.Key(&r.Class, &s.Class), agg.Sum(&r.Revenue.Value, &s.Revenue.Value)}
	})
	// The items without a class are a group too, so nulls match here.
	results := engine.JoinOn(totals, classes, func(t *total, c *class) match { return engine.Equal(&t.Class, &c.Class) }, func(t total, c class) result {
		share := quotient(t.Revenue, c.Revenue)
		share.Value *= 100
		return result{t, share}
	})
	csvio.Write(engine.SortBy(results, engine.Asc(func(r result) result { return r })), output)
}

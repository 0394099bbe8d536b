package main

import (
	"iter"

	"fletch/engine"
	"fletch/engine/agg"
)

// q27 rolls up the mean sales to one kind of customer by item and state.
func q27(db database, output string) {
	type sale struct {
		Quantity integer `fletch:"ss_quantity"`
		List     money   `fletch:"ss_list_price"`
		Coupon   money   `fletch:"ss_coupon_amt"`
		Price    money   `fletch:"ss_sales_price"`
		Day      integer `fletch:"ss_sold_date_sk"`
		Item     int64   `fletch:"ss_item_sk"`
		Profile  integer `fletch:"ss_cdemo_sk"`
		Store    integer `fletch:"ss_store_sk"`
	}
	type store struct {
		Key   int64 `fletch:"s_store_sk"`
		State text  `fletch:"s_state"`
	}
	type placed struct {
		figures
		Item      int64
		ID, State text
	}
	type result struct {
		ID, State text
		Subtotal  int64
		meanFigures
	}
	sales := among(read[sale](db, "store_sales"), db.singleCollegeMen(), func(s *sale) *integer { return &s.Profile })
	sales = among(sales, db.days(where("d_year", "=", 2002)), func(s *sale) *integer { return &s.Day })
	all := engine.JoinOn(sales, read[store](db, "store", where("s_state", "=", "TN")),
		func(s *sale, t *store) match { return engine.Equal(&s.Store.Value, &t.Key) },
		func(s sale, t store) placed {
			return placed{figures: figures{s.Quantity, s.List, s.Coupon, s.Price}, Item: s.Item, State: t.State}
		})
	all = engine.JoinOn(all, read[itemID](db, "item"), func(p *placed, i *itemID) match { return engine.Equal(&p.Item, &i.Key) },
		func(p placed, i itemID) placed { p.ID = engine.Some(i.ID); return p })
	results := engine.Summarize(all, func(s *placed, r *result) agg.Columns {
		return append(r.of(&s.figures), agg.Rollup(agg.Key(&r.ID, &s.ID), agg.Key(&r.State, &s.State)), agg.Grouping(&r.Subtotal))
	})
	writeFirst(engine.Map(results, func(r result) result { r.Subtotal &= 1; return r }), output)
}

// q36 ranks classes and categories by their gross margins.
func q36(db database, output string) {
	type sale struct {
		Day    integer `fletch:"ss_sold_date_sk"`
		Item   int64   `fletch:"ss_item_sk"`
		Price  money   `fletch:"ss_ext_sales_price"`
		Store  integer `fletch:"ss_store_sk"`
		Profit money   `fletch:"ss_net_profit"`
	}
	type item struct {
		Key      int64 `fletch:"i_item_sk"`
		Category text  `fletch:"i_category"`
		Class    text  `fletch:"i_class"`
	}
	type total struct {
		Category, Class text
		Level           int64
		Profit, Price   money
	}
	type result struct {
		Margin          float
		Category, Class text
		Level, Rank     int64
	}
	type parent struct {
		Depth    int64
		Category text
	}
	parentOf := func(r result) parent {
		if r.Level == 0 {
			return parent{2, r.Category}
		}
		return parent{Depth: 2 - r.Level}
	}
	sums := func(s, r *total) agg.Columns {
		return agg.Columns{agg.Key(&r.Category, &s.Category), agg.Key(&r.Class, &s.Class), agg.Key(&r.Level, &s.Level),
			agg.Sum(&r.Profit.Value, &s.Profit.Value), agg.Sum(&r.Price.Value, &s.Price.Value)}
	}
	sales := among(read[sale](db, "store_sales"), db.days(where("d_year", "=", 2001)), func(s *sale) *integer { return &s.Day })
	sales = among(sales, keys[storeKey](db, "store", where("s_state", "=", "TN")), func(s *sale) *integer { return &s.Store })
	totals := engine.JoinOn(sales, read[item](db, "item"), func(s *sale, i *item) match { return engine.Equal(&s.Item, &i.Key) },
		func(s sale, i item) total { return total{i.Category, i.Class, 0, s.Profit, s.Price} })
	totals = rollup(engine.Summarize(totals, sums), 2, func(t total, i int) total {
		*[]*text{&t.Category, &t.Class}[i] = text{}
		t.Level++
		return t
	})
	results := engine.Map(engine.Summarize(totals, sums), func(t total) result { return result{quotient(t.Profit, t.Price), t.Category, t.Class, t.Level, 0} })
	margin := func(r result) float { return r.Margin }
	results = engine.GroupSorted(engine.KeyBy(results, parentOf), func(_ parent, sorted iter.Seq[result]) iter.Seq[result] {
		return ranked(sorted, 100, margin, func(r result, rank int64) result { r.Rank = rank; return r })
	}, engine.Asc(margin))
	writeFirst(results, output, engine.Asc(parentOf))
}

// q40 compares catalog sales, less refunds, before and after a day.
func q40(db database, output string) {
	type sale struct {
		Day       integer `fletch:"cs_sold_date_sk"`
		Item      int64   `fletch:"cs_item_sk"`
		Order     int64   `fletch:"cs_order_number"`
		Warehouse integer `fletch:"cs_warehouse_sk"`
		Price     money   `fletch:"cs_sales_price"`
	}
	type refund struct {
		Item  int64 `fletch:"cr_item_sk"`
		Order int64 `fletch:"cr_order_number"`
		Cash  money `fletch:"cr_refunded_cash"`
	}
	type day struct {
		Key  int64       `fletch:"d_date_sk"`
		Date engine.Date `fletch:"d_date"`
	}
	type warehouse struct {
		Key   int64 `fletch:"w_warehouse_sk"`
		State text  `fletch:"w_state"`
	}
	type line struct {
		sale
		ID    string
		Date  engine.Date
		State text
	}
	type result struct {
		State         text
		ID            string
		Before, After money
	}
	change, zero := date(2000, 3, 11), engine.Some(decimal{})
	items := read[itemID](db, "item", where("i_current_price", "between", 0.99, 1.49))
	days := read[day](db, "date_dim", where("d_date", "between", change-30, change+30))
	lines := engine.JoinOn(read[sale](db, "catalog_sales"), items, func(s *sale, i *itemID) match { return engine.Equal(&s.Item, &i.Key) },
		func(s sale, i itemID) line { return line{sale: s, ID: i.ID} })
	lines = engine.JoinOn(lines, days, func(l *line, d *day) match { return engine.Equal(&l.Day.Value, &d.Key) },
		func(l line, d day) line { l.Date = d.Date; return l })
	lines = engine.JoinOn(lines, read[warehouse](db, "warehouse"), func(l *line, w *warehouse) match { return engine.Equal(&l.Warehouse.Value, &w.Key) },
		func(l line, w warehouse) line { l.State = w.State; return l })
	nets := engine.LeftJoinOn(lines, read[refund](db, "catalog_returns"),
		func(l *line, r *refund) match {
			return engine.Equal(&l.Order, &r.Order).And(engine.Equal(&l.Item, &r.Item))
		},
		func(l line, r engine.Optional[refund]) result {
			net := money{Value: orZero(l.Price).Sub(orZero(orZero(r).Cash)), Valid: l.Price.Valid}
			if l.Date < change {
				return result{l.State, l.ID, net, zero}
			}
			return result{l.State, l.ID, zero, net}
		})
	writeFirst(engine.Summarize(nets, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.State, &s.State), agg.Key(&r.ID, &s.ID), agg.Sum(&r.Before.Value, &s.Before.Value),
			agg.Sum(&r.After.Value, &s.After.Value)}
	}), output)
}

// q42 sums a month's sales of a manager's items by category.
func q42(db database, output string) {
	type item struct {
		Key        int64   `fletch:"i_item_sk"`
		CategoryID integer `fletch:"i_category_id"`
		Category   text    `fletch:"i_category"`
	}
	type result struct {
		Year       int64
		CategoryID integer
		Category   text
		Price      money
	}
	const year = 2000
	sales := among(read[storeSale](db, "store_sales"), db.days(where("d_year", "=", year), where("d_moy", "=", 11)), func(s *storeSale) *integer { return &s.Day })
	managed := engine.JoinOn(sales, read[item](db, "item", where("i_manager_id", "=", 1)),
		func(s *storeSale, i *item) match { return engine.Equal(&s.Item, &i.Key) },
		func(s storeSale, i item) result { return result{year, i.CategoryID, i.Category, s.Price} })
	results := engine.Summarize(managed, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Year, &s.Year), agg.Key(&r.CategoryID, &s.CategoryID), agg.Key(&r.Category, &s.Category),
			agg.Sum(&r.Price.Value, &s.Price.Value)}
	})
	writeFirst(results, output, engine.Desc(func(r result) money { return r.Price }))
}

// q43 sums the sales of stores for each day of the week.
func q43(db database, output string) {
	type sale struct {
		Day   integer `fletch:"ss_sold_date_sk"`
		Store integer `fletch:"ss_store_sk"`
		Price money   `fletch:"ss_sales_price"`
	}
	type day struct {
		Key  int64  `fletch:"d_date_sk"`
		Name string `fletch:"d_day_name"`
	}
	type store struct {
		Key  int64  `fletch:"s_store_sk"`
		Name text   `fletch:"s_store_name"`
		ID   string `fletch:"s_store_id"`
	}
	type daily struct {
		Store integer
		Day   string
		Price money
	}
	type result struct {
		Name                              text
		ID                                string
		Sun, Mon, Tue, Wed, Thu, Fri, Sat money
	}
	days, stores := read[day](db, "date_dim", where("d_year", "=", 2000)), read[store](db, "store", where("s_gmt_offset", "=", -5))
	sales := engine.JoinOn(read[sale](db, "store_sales"), days, func(s *sale, d *day) match { return engine.Equal(&s.Day.Value, &d.Key) },
		func(s sale, d day) daily { return daily{s.Store, d.Name, s.Price} })
	sales = engine.Summarize(sales, func(s, r *daily) agg.Columns {
		return agg.Columns{agg.Key(&r.Store, &s.Store), agg.Key(&r.Day, &s.Day), agg.Sum(&r.Price.Value, &s.Price.Value)}
	})
	named := engine.JoinOn(sales, stores, func(d *daily, s *store) match { return engine.Equal(&d.Store.Value, &s.Key) }, engine.Pair)
	writeFirst(engine.Summarize(named, func(s *engine.KV[daily, store], r *result) agg.Columns {
		on := func(sum *money, name string) agg.Column {
			return agg.If(&s.Key.Day, func(day string) bool { return day == name }, agg.Sum(&sum.Value, &s.Key.Price.Value))
		}
		return agg.Columns{agg.Key(&r.Name, &s.Value.Name), agg.Key(&r.ID, &s.Value.ID), on(&r.Sun, "Sunday"), on(&r.Mon, "Monday"), on(&r.Tue, "Tuesday"),
			on(&r.Wed, "Wednesday"), on(&r.Thu, "Thursday"), on(&r.Fri, "Friday"), on(&r.Sat, "Saturday")}
	}), output)
}

// q46 lists the weekend purchases of customers who now live in another city.
func q46(db database, output string) {
	type ticket struct {
		Number            int64
		Customer, Address integer
		Coupon, Profit    money
	}
	type sale struct {
		Number    int64   `fletch:"ss_ticket_number"`
		Customer  integer `fletch:"ss_customer_sk"`
		Address   integer `fletch:"ss_addr_sk"`
		Coupon    money   `fletch:"ss_coupon_amt"`
		Profit    money   `fletch:"ss_net_profit"`
		Day       integer `fletch:"ss_sold_date_sk"`
		Store     integer `fletch:"ss_store_sk"`
		Household integer `fletch:"ss_hdemo_sk"`
	}
	type customer struct {
		Key     int64   `fletch:"c_customer_sk"`
		Address integer `fletch:"c_current_addr_sk"`
		Last    text    `fletch:"c_last_name"`
		First   text    `fletch:"c_first_name"`
	}
	type address struct {
		Key  int64 `fletch:"ca_address_sk"`
		City text  `fletch:"ca_city"`
	}
	type result struct {
		Last, First, City, BoughtIn text
		Number                      int64
		Coupon, Profit              money
	}
	type purchase struct {
		ticket
		Home              integer
		Last, First, City text
	}
	households := keys[householdKey](db, "household_demographics", anyOf(where("hd_dep_count", "=", 4), where("hd_vehicle_count", "=", 3)))
	sales := among(read[sale](db, "store_sales"), db.days(where("d_year", "=", 1999, 2000, 2001), where("d_dow", "=", 6, 0)),
		func(s *sale) *integer { return &s.Day })
	sales = among(sales, households, func(s *sale) *integer { return &s.Household })
	sales = among(sales, keys[storeKey](db, "store", where("s_city", "=", "Fairview", "Midway")), func(s *sale) *integer { return &s.Store })
	tickets := engine.Summarize(sales, func(s *sale, r *ticket) agg.Columns {
		return agg.Columns{agg.Key(&r.Number, &s.Number), agg.Key(&r.Customer, &s.Customer), agg.Key(&r.Address, &s.Address),
			agg.Sum(&r.Coupon.Value, &s.Coupon.Value), agg.Sum(&r.Profit.Value, &s.Profit.Value)}
	})
	purchases := engine.JoinOn(tickets, read[address](db, "customer_address"), func(t *ticket, a *address) match { return engine.Equal(&t.Address.Value, &a.Key) },
		func(t ticket, a address) purchase { return purchase{ticket: t, City: a.City} })
	purchases = engine.JoinOn(purchases, read[customer](db, "customer"), func(p *purchase, c *customer) match { return engine.Equal(&p.Customer.Value, &c.Key) },
		func(p purchase, c customer) purchase { return purchase{p.ticket, c.Address, c.Last, c.First, p.City} })
	results := engine.JoinOn(purchases, read[address](db, "customer_address"), func(p *purchase, a *address) match { return engine.Equal(&p.Home.Value, &a.Key) },
		func(p purchase, a address) result {
			return result{p.Last, p.First, a.City, p.City, p.Number, p.Coupon, p.Profit}
		})
	writeFirst(engine.Filter(results, func(r result) bool { return differ(r.City, r.BoughtIn) }), output)
}

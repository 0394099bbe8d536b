package main

import (
	"slices"

	"fletch/engine"
	"fletch/engine/agg"
)

// q1 finds the customers who return much more than is usual in a store.
func q1(db database, output string) {
	type refund struct {
		Day      integer `fletch:"sr_returned_date_sk"`
		Customer integer `fletch:"sr_customer_sk"`
		Store    integer `fletch:"sr_store_sk"`
		Amount   money   `fletch:"sr_return_amt"`
	}
	type customer struct {
		Key int64  `fletch:"c_customer_sk"`
		ID  string `fletch:"c_customer_id"`
	}
	type total struct {
		Customer, Store integer
		Amount          money
	}
	type usual struct {
		Store integer
		Mean  float64
	}
	type compared struct {
		Customer integer
		High     bool
	}
	type result struct{ ID string }
	refunds := among(read[refund](db, "store_returns"), db.days(where("d_year", "=", 2000)), func(r *refund) *integer { return &r.Day })
	refunds = among(refunds, keys[storeKey](db, "store", where("s_state", "=", "TN")), func(r *refund) *integer { return &r.Store })
	totals := engine.Summarize(refunds, func(s *refund, r *total) agg.Columns {
		return agg.Columns{agg.Key(&r.Customer, &s.Customer), agg.Key(&r.Store, &s.Store), agg.Sum(&r.Amount.Value, &s.Amount.Value)}
	})
	means := engine.Summarize(totals, func(s *total, r *usual) agg.Columns {
		return agg.Columns{agg.Key(&r.Store, &s.Store), agg.Mean(&r.Mean, &s.Amount.Value)}
	})
	all := engine.JoinOn(totals, means, func(t *total, u *usual) match { return engine.Equal(&t.Store.Value, &u.Store.Value) },
		func(t total, u usual) compared {
			return compared{t.Customer, t.Amount.Valid && t.Amount.Value.Float64() > 1.2*u.Mean}
		})
	high := engine.Filter(all, func(c compared) bool { return c.High })
	writeFirst(engine.JoinOn(high, read[customer](db, "customer"), func(h *compared, c *customer) match { return engine.Equal(&h.Customer.Value, &c.Key) },
		func(_ compared, c customer) result { return result{c.ID} }), output)
}

// q3 sums the November sales of a manufacturer's brands.
func q3(db database, output string) {
	type item struct {
		Key     int64   `fletch:"i_item_sk"`
		BrandID integer `fletch:"i_brand_id"`
		Brand   text    `fletch:"i_brand"`
	}
	type day struct {
		Key  int64 `fletch:"d_date_sk"`
		Year int64 `fletch:"d_year"`
	}
	type branded struct {
		Day, BrandID integer
		Brand        text
		Price        money
	}
	type result struct {
		Year    int64
		BrandID integer
		Brand   text
		Price   money
	}
	items := read[item](db, "item", where("i_manufact_id", "=", 128))
	sales := engine.JoinOn(read[storeSale](db, "store_sales"), items, func(s *storeSale, i *item) match { return engine.Equal(&s.Item, &i.Key) },
		func(s storeSale, i item) branded { return branded{s.Day, i.BrandID, i.Brand, s.Price} })
	dated := engine.JoinOn(sales, read[day](db, "date_dim", where("d_moy", "=", 11)), func(s *branded, d *day) match { return engine.Equal(&s.Day.Value, &d.Key) },
		func(s branded, d day) result { return result{d.Year, s.BrandID, s.Brand, s.Price} })
	results := engine.Summarize(dated, func(s, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Year, &s.Year), agg.Key(&r.BrandID, &s.BrandID), agg.Key(&r.Brand, &s.Brand), agg.Sum(&r.Price.Value, &s.Price.Value)}
	})
	writeFirst(results, output, engine.Asc(func(r result) int64 { return r.Year }), engine.Desc(func(r result) money { return r.Price }))
}

// figures are the columns whose means queries 7 and 27 report.
type figures struct {
	Quantity            integer
	List, Coupon, Price money
}

type meanFigures struct{ Quantity, List, Coupon, Price float }

func (m *meanFigures) of(f *figures) agg.Columns {
	return agg.Columns{agg.Mean(&m.Quantity.Value, &f.Quantity.Value), agg.Mean(&m.List.Value, &f.List.Value),
		agg.Mean(&m.Coupon.Value, &f.Coupon.Value), agg.Mean(&m.Price.Value, &f.Price.Value)}
}

func (db database) singleCollegeMen() engine.Dataset[key] {
	return keys[profileKey](db, "customer_demographics", where("cd_education_status", "=", "College"), where("cd_marital_status", "=", "S"),
		where("cd_gender", "=", "M"))
}

// q7 averages the promoted sales of each item to one kind of customer.
func q7(db database, output string) {
	type sale struct {
		Quantity  integer `fletch:"ss_quantity"`
		List      money   `fletch:"ss_list_price"`
		Coupon    money   `fletch:"ss_coupon_amt"`
		Price     money   `fletch:"ss_sales_price"`
		Day       integer `fletch:"ss_sold_date_sk"`
		Item      int64   `fletch:"ss_item_sk"`
		Profile   integer `fletch:"ss_cdemo_sk"`
		Promotion integer `fletch:"ss_promo_sk"`
	}
	type named struct {
		figures
		ID string
	}
	type result struct {
		ID string
		meanFigures
	}
	promotions := keys[promotionKey](db, "promotion", anyOf(where("p_channel_email", "=", "N"), where("p_channel_event", "=", "N")))
	sales := among(read[sale](db, "store_sales"), db.singleCollegeMen(), func(s *sale) *integer { return &s.Profile })
	sales = among(sales, db.days(where("d_year", "=", 2000)), func(s *sale) *integer { return &s.Day })
	sales = among(sales, promotions, func(s *sale) *integer { return &s.Promotion })
	items := engine.JoinOn(sales, read[itemID](db, "item"), func(s *sale, i *itemID) match { return engine.Equal(&s.Item, &i.Key) },
		func(s sale, i itemID) named { return named{figures{s.Quantity, s.List, s.Coupon, s.Price}, i.ID} })
	writeFirst(engine.Summarize(items, func(s *named, r *result) agg.Columns { return append(r.of(&s.figures), agg.Key(&r.ID, &s.ID)) }), output)
}

// q15 sums by zip code the catalog sales that are large or go to certain places.
func q15(db database, output string) {
	type sale struct {
		Day      integer `fletch:"cs_sold_date_sk"`
		Customer integer `fletch:"cs_bill_customer_sk"`
		Price    money   `fletch:"cs_sales_price"`
	}
	type address struct {
		Key   int64 `fletch:"ca_address_sk"`
		Zip   text  `fletch:"ca_zip"`
		State text  `fletch:"ca_state"`
	}
	type placed struct {
		Zip, State text
		Price      money
	}
	type result struct {
		Zip   text
		Price money
	}
	zips := []string{"85669", "86197", "88274", "83405", "86475", "85392", "85460", "80348", "81792"}
	states, large := []string{"CA", "WA", "GA"}, engine.DecimalOf[decimal](500)
	homes := engine.JoinOn(read[resident](db, "customer"), read[address](db, "customer_address"),
		func(c *resident, a *address) match { return engine.Equal(&c.Address.Value, &a.Key) },
		func(c resident, a address) home { return home{c.Key, a.Zip, a.State} })
	sales := among(read[sale](db, "catalog_sales"), db.days(where("d_year", "=", 2001), where("d_qoy", "=", 2)), func(s *sale) *integer { return &s.Day })
	all := engine.JoinOn(sales, homes, func(s *sale, h *home) match { return engine.Equal(&s.Customer.Value, &h.Key) },
		func(s sale, h home) placed { return placed{h.Zip, h.State, s.Price} })
	chosen := engine.Filter(all, func(p placed) bool {
		return slices.Contains(zips, orZero(firstFive(p.Zip))) || slices.Contains(states, orZero(p.State)) || large.Less(orZero(p.Price))
	})
	writeFirst(engine.Summarize(chosen, func(s *placed, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Zip, &s.Zip), agg.Sum(&r.Price.Value, &s.Price.Value)}
	}), output)
}

// q19 finds the brands that customers buy away from home.
func q19(db database, output string) {
	type sale struct {
		Day      integer `fletch:"ss_sold_date_sk"`
		Item     int64   `fletch:"ss_item_sk"`
		Price    money   `fletch:"ss_ext_sales_price"`
		Customer integer `fletch:"ss_customer_sk"`
		Store    integer `fletch:"ss_store_sk"`
	}
	type brand struct {
		BrandID integer
		Brand   text
		MakerID integer
		Maker   text
	}
	type item struct {
		BrandID integer `fletch:"i_brand_id"`
		Brand   text    `fletch:"i_brand"`
		MakerID integer `fletch:"i_manufact_id"`
		Maker   text    `fletch:"i_manufact"`
		Key     int64   `fletch:"i_item_sk"`
	}
	type address struct {
		Key int64 `fletch:"ca_address_sk"`
		Zip text  `fletch:"ca_zip"`
	}
	type store struct {
		Key int64 `fletch:"s_store_sk"`
		Zip text  `fletch:"s_zip"`
	}
	type result struct {
		brand
		Price money
	}
	type trip struct {
		result
		Customer, Store, Address integer
		From, To                 text
	}
	sales := among(read[sale](db, "store_sales"), db.days(where("d_year", "=", 1998), where("d_moy", "=", 11)), func(s *sale) *integer { return &s.Day })
	trips := engine.JoinOn(sales, read[item](db, "item", where("i_manager_id", "=", 8)), func(s *sale, i *item) match { return engine.Equal(&s.Item, &i.Key) },
		func(s sale, i item) trip {
			return trip{result: result{brand{i.BrandID, i.Brand, i.MakerID, i.Maker}, s.Price}, Customer: s.Customer, Store: s.Store}
		})
	trips = engine.JoinOn(trips, read[resident](db, "customer"), func(t *trip, c *resident) match { return engine.Equal(&t.Customer.Value, &c.Key) },
		func(t trip, c resident) trip { t.Address = c.Address; return t })
	trips = engine.JoinOn(trips, read[address](db, "customer_address"), func(t *trip, a *address) match { return engine.Equal(&t.Address.Value, &a.Key) },
		func(t trip, a address) trip { t.From = a.Zip; return t })
	trips = engine.JoinOn(trips, read[store](db, "store"), func(t *trip, s *store) match { return engine.Equal(&t.Store.Value, &s.Key) },
		func(t trip, s store) trip { t.To = s.Zip; return t })
	trips = engine.Filter(trips, func(t trip) bool { return differ(firstFive(t.From), firstFive(t.To)) })
	results := engine.Summarize(trips, func(s *trip, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.BrandID, &s.BrandID), agg.Key(&r.Brand, &s.Brand), agg.Key(&r.MakerID, &s.MakerID), agg.Key(&r.Maker, &s.Maker),
			agg.Sum(&r.Price.Value, &s.Price.Value)}
	})
	writeFirst(results, output, engine.Desc(func(r result) money { return r.Price }), engine.Asc(func(r result) text { return r.Brand }))
}

// q22 rolls up the mean stock of products.
func q22(db database, output string) {
	type stock struct {
		Day      integer `fletch:"inv_date_sk"`
		Item     int64   `fletch:"inv_item_sk"`
		Quantity integer `fletch:"inv_quantity_on_hand"`
	}
	type product struct{ Name, Brand, Class, Category text }
	type item struct {
		Name     text  `fletch:"i_product_name"`
		Brand    text  `fletch:"i_brand"`
		Class    text  `fletch:"i_class"`
		Category text  `fletch:"i_category"`
		Key      int64 `fletch:"i_item_sk"`
	}
	type counted struct{ Item, Sum, Count int64 }
	type total struct {
		product
		Level, Sum, Count int64
	}
	type result struct {
		product
		Mean float
	}
	stocks := among(read[stock](db, "inventory"), db.days(months2000), func(s *stock) *integer { return &s.Day })
	counts := engine.Summarize(stocks, func(s *stock, r *counted) agg.Columns {
		return agg.Columns{agg.Key(&r.Item, &s.Item), agg.Sum(&r.Sum, &s.Quantity.Value), agg.CountPresent(&r.Count, &s.Quantity.Value)}
	})
	totals := engine.JoinOn(counts, read[item](db, "item"), func(c *counted, i *item) match { return engine.Equal(&c.Item, &i.Key) },
		func(c counted, i item) total {
			return total{product{i.Name, i.Brand, i.Class, i.Category}, 0, c.Sum, c.Count}
		})
	totals = engine.Summarize(totals, func(s, r *total) agg.Columns {
		return agg.Columns{agg.Rollup(agg.Key(&r.Name, &s.Name), agg.Key(&r.Brand, &s.Brand), agg.Key(&r.Class, &s.Class), agg.Key(&r.Category, &s.Category)),
			agg.Grouping(&r.Level), agg.Sum(&r.Sum, &s.Sum), agg.Sum(&r.Count, &s.Count)}
	})
	results := engine.Map(totals, func(t total) result {
		return result{t.product, float{Value: float64(t.Sum) / float64(t.Count), Valid: t.Count > 0}}
	})
	writeFirst(results, output, engine.Asc(func(r result) float { return r.Mean }))
}

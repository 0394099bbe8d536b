package main

import (
	"iter"
	"time"

	"fletch/engine"
	"fletch/format/jsonio"
)

type item struct {
	SKU      string
	Quantity int64
	Price    float64
}

type order struct {
	ID    int64
	TS    time.Time
	Buyer struct {
		ID      int64
		Name    string
		Address struct{ City, Country string }
	}
	Items  []item
	Tags   []string
	Coupon engine.Optional[string]
}

type flatOrder struct {
	ID                  int64
	TS                  time.Time
	Buyer               int64
	Name, City, Country string
	Items               []item
	Tags                []string
	Coupon              engine.Optional[string]
}

// flattenJSON makes columns of the fields of each order's buyer.
func flattenJSON(in inputs) engine.Dataset[flatOrder] {
	return engine.Map(jsonio.Read[order](in.job, in.dir+"/orders-*.jsonl.gz"), func(o order) flatOrder {
		b := o.Buyer
		return flatOrder{o.ID, o.TS, b.ID, b.Name, b.Address.City, b.Address.Country, o.Items, o.Tags, o.Coupon}
	})
}

type basket struct {
	ID       int64
	Customer string
	TS       time.Time
	Items    []item
}

type basketItem struct {
	ID       int64
	Customer string
	TS       time.Time
	SKU      string
	Quantity int64
	Price    float64
}

// explode makes a row of each item of each basket.
func explode(in inputs) engine.Dataset[basketItem] {
	return engine.FlatMap(read[basket](in, "baskets"), func(b basket) iter.Seq[basketItem] {
		return func(yield func(basketItem) bool) {
			for _, it := range b.Items {
				if !yield(basketItem{b.ID, b.Customer, b.TS, it.SKU, it.Quantity, it.Price}) {
					return
				}
			}
		}
	})
}

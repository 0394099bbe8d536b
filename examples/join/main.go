// Package main joins orders with customers: what has each customer bought, and which orders belong to no customer?
package main

import (
	"flag"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/local"
)

// customer has the columns that are read of a customer. A tag is the name of a column. Other columns are ignored.
type customer struct {
	ID      int64  `fletch:"id"`
	Name    string `fletch:"name"`
	Country string `fletch:"country"`
}

// order has the columns that are read of an order.
type order struct {
	ID       int64 `fletch:"id"`
	Customer int64 `fletch:"customer"`
	Cents    int64 `fletch:"cents"`
}

// revenue is the sum of a customer's orders.
type revenue struct{ Customer, Orders, Cents int64 }

// sales is a row of the result.
type sales struct {
	ID      int64  `fletch:"id"`
	Name    string `fletch:"name"`
	Country string `fletch:"country"`
	Orders  int64  `fletch:"orders"`
	Cents   int64  `fletch:"cents"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("join", flag.ContinueOnError)
	orderFiles := flags.String("orders", "", "CSV files with the columns id, customer and cents")
	customerFiles := flags.String("customers", "", "CSV files with the columns id, name and country")
	output := flags.String("output", "", "directory for each customer's revenue; orders of unknown customers go to a second directory, whose name ends in -unknown")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("join")
	customers := csvio.Read[customer](job, *customerFiles)
	orders := csvio.Read[order](job, *orderFiles)

	// Orders are added up before the join, so that only one record for each customer is moved.
	totals := engine.Summarize(orders, func(o *order, r *revenue) agg.Columns {
		return agg.Columns{agg.Key(&r.Customer, &o.Customer), agg.Count(&r.Orders), agg.Sum(&r.Cents, &o.Cents)}
	})
	all := engine.LeftJoinOn(customers, totals,
		func(c *customer, r *revenue) engine.Match { return engine.Equal(&c.ID, &r.Customer) },
		func(c customer, r engine.Optional[revenue]) sales {
			return sales{c.ID, c.Name, c.Country, r.Value.Orders, r.Value.Cents}
		})
	// A join has no order. The rows are sorted by enough columns that no two of them are equal.
	csvio.Write(engine.SortBy(all,
		engine.Asc(func(s sales) string { return s.Country }),
		engine.Desc(func(s sales) int64 { return s.Cents }),
		engine.Asc(func(s sales) sales { return s })), *output)

	unknown := engine.AntiJoinOn(orders, customers, func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.ID) })
	csvio.Write(engine.SortBy(unknown, engine.Asc(func(o order) order { return o })), *output+"-unknown")
	return job, nil
}

func main() { local.Main(Job) }

// Package main has a sort, a join and a CountDistinct before a Call without a name, and checkpoints between them. It writes the idempotency
// keys that its calls get.
package main

import (
	"context"
	"flag"
	"path/filepath"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/local"
)

type order struct{ ID, Customer, Cents int64 }

type customer struct {
	ID      int64
	Country string
}

type sale struct {
	Country  string
	Customer int64
}

type market struct {
	Country   string
	Customers int64
}

type keyed struct{ Country, Key string }

func withKey(ctx context.Context, m market) (keyed, error) {
	return keyed{m.Country, engine.IdempotencyKey(ctx)}, nil
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("identities", flag.ContinueOnError)
	input := flags.String("input", "", "directory with orders.csv and customers.csv")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("identities")
	orders := csvio.Read[order](job, filepath.Join(*input, "orders.csv"))
	customers := csvio.Read[customer](job, filepath.Join(*input, "customers.csv"))

	sorted := engine.Checkpoint(engine.SortBy(orders, engine.Desc(func(o order) int64 { return o.Cents })), "sorted", "1")
	sales := engine.JoinOn(sorted, customers,
		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.ID) },
		func(_ order, c customer) sale { return sale{c.Country, c.ID} })
	markets := engine.Summarize(engine.Checkpoint(sales, "joined", "1"), func(s *sale, m *market) agg.Columns {
		return agg.Columns{agg.Key(&m.Country, &s.Country), agg.CountDistinct(&m.Customers, &s.Customer)}
	})
	markets = engine.Checkpoint(markets, "counted", "1")

	unnamed, _ := engine.Call(markets, withKey, engine.CallOptions[market]{})
	named, _ := engine.Call(markets, withKey, engine.CallOptions[market]{Name: "markets", Version: "2"})
	all := engine.Checkpoint(engine.Union(unnamed, named), "called", "1")
	csvio.Write(engine.SortBy(all, engine.Asc(func(k keyed) keyed { return k })), "keys")

	// The fingerprint of a file has its path and time. This source has neither.
	csvio.Write(engine.Checkpoint(engine.Distinct(engine.Range(job, 0, 3)), "numbers", "1"), "numbers")
	return job, nil
}

func main() { local.Main(Job) }

package main

import (
	"time"

	"fletch/engine"
	"fletch/engine/agg"
)

type customer struct {
	ID                    string
	Version               int64
	Updated               time.Time
	Name, Email           string
	Street, City, Country string
	Phone                 engine.Optional[string]
	Balance               float64
	Orders                int64
	Active                bool
	ETag                  string
}

// latestRows keeps the latest version of each customer.
func latestRows(in inputs) engine.Dataset[customer] {
	versions := read[customer](in, "customers")
	return engine.Values(engine.Summarize(versions, func(c *customer, r *engine.KV[string, customer]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &c.ID), agg.MaxBy(&r.Value, c, &c.Version)}
	}))
}

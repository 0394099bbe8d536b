package main

import (
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/source"
)

type subtotal struct {
	Tier  engine.Optional[string] `fletch:"tier"`
	Lang  engine.Optional[string] `fletch:"lang"`
	Kind  engine.Optional[string] `fletch:"kind"`
	Level int64                   `fletch:"subtotal"`
	Runs  int64                   `fletch:"runs"`
	Spent money                   `fletch:"spent"`
}

// spending is query 5: the cost on both platforms by tier, language and kind of step, with subtotals.
func spending(in tables) engine.Dataset[subtotal] {
	totals := engine.Summarize(expenses(in), func(e *expense, r *subtotal) agg.Columns {
		return agg.Columns{
			agg.Rollup(agg.Key(&r.Tier.Value, &e.Tier), agg.Key(&r.Lang, &e.Lang), agg.Key(&r.Kind.Value, &e.Kind)),
			agg.Grouping(&r.Level), agg.Count(&r.Runs), agg.Sum(&r.Spent, &e.Cost),
		}
	})
	return engine.SortBy(totals,
		engine.Asc(func(r subtotal) int64 { return r.Level }),
		engine.Asc(func(r subtotal) engine.Optional[string] { return r.Tier }),
		engine.Asc(func(r subtotal) engine.Optional[string] { return r.Lang }),
		engine.Asc(func(r subtotal) engine.Optional[string] { return r.Kind }))
}

type expense struct {
	Tier, Kind string
	Lang       engine.Optional[string]
	Cost       money
}

// expenses returns the steps of both platforms with the properties of their repositories.
func expenses(in tables) engine.Dataset[expense] {
	type step struct {
		Repo, Kind string
		Cost       money
	}
	type repo struct {
		Slug, Tier string
		Lang       engine.Optional[string]
	}
	legacy := read[step](in, "legacy_tasks", source.Column("Repo", "project"), source.Column("Kind", "phase"), source.Column("Cost", "charge"))
	return engine.JoinOn(engine.Union(read[step](in, "steps"), legacy), read[repo](in, "repos"),
		func(s *step, r *repo) engine.Match { return engine.Equal(&s.Repo, &r.Slug) },
		func(s step, r repo) expense { return expense{r.Tier, s.Kind, r.Lang, s.Cost} })
}

type audit struct {
	Region  string                 `fletch:"region"`
	Machine string                 `fletch:"machine"`
	Runs    int64                  `fletch:"runs"`
	Priced  int64                  `fletch:"priced"`
	Charged money                  `fletch:"charged"`
	Listed  engine.Optional[money] `fletch:"listed"`
}

// billingAudit is query 7: what was charged for each type of machine, and what did the price list say at the time?
func billingAudit(in tables) engine.Dataset[audit] {
	audits := engine.Summarize(bills(in), func(b *bill, r *audit) agg.Columns {
		return agg.Columns{
			agg.Key(&r.Region, &b.Region), agg.Key(&r.Machine, &b.Machine),
			agg.Count(&r.Runs), agg.CountPresent(&r.Priced, &b.Listed.Value),
			agg.Sum(&r.Charged, &b.Charged), agg.Sum(&r.Listed.Value, &b.Listed.Value),
		}
	})
	return engine.SortBy(audits, engine.Asc(func(r audit) string { return r.Region }), engine.Asc(func(r audit) string { return r.Machine }))
}

type bill struct {
	Region, Machine string
	Charged         money
	Listed          engine.Optional[money]
}

// bills prices each rental by the rate that was valid at its start, if there is one.
func bills(in tables) engine.Dataset[bill] {
	type rate struct {
		Machine   string    `fletch:"machine_type"`
		From      time.Time `fletch:"valid_from"`
		Until     time.Time `fletch:"valid_until"`
		PerSecond money     `fletch:"per_second"`
	}
	valid := func(s rental, r rate) bool { return !s.Started.Before(r.From) && s.Started.Before(r.Until) }
	return engine.LeftJoinOn(rentals(in), read[rate](in, "rates"),
		func(s *rental, r *rate) engine.Match {
			return engine.Equal(&s.Machine, &r.Machine).And(engine.If(s, r, valid))
		},
		func(s rental, r engine.Optional[rate]) bill {
			b := bill{Region: s.Region, Machine: s.Machine, Charged: s.Cost}
			if r.Valid {
				b.Listed = engine.Some(r.Value.PerSecond.Times(s.Duration))
			}
			return b
		})
}

type rental struct {
	Region, Machine string
	Started         time.Time
	Duration        int64
	Cost            money
}

// rentals returns the steps that ran on the service's own runners.
func rentals(in tables) engine.Dataset[rental] {
	type step struct {
		Runner   engine.Optional[int64] `fletch:"runner_id"`
		Started  time.Time              `fletch:"started_at"`
		Duration int64
		Cost     money
	}
	type runner struct {
		ID              int64
		Region, Machine string
	}
	return engine.JoinOn(read[step](in, "steps"), read[runner](in, "runners"),
		func(s *step, r *runner) engine.Match { return engine.Equal(&s.Runner.Value, &r.ID) },
		func(s step, r runner) rental { return rental{r.Region, r.Machine, s.Started, s.Duration, s.Cost} })
}

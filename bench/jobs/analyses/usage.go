package main

import (
	"iter"
	"slices"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
	"fletch/format/source"
)

type slowStep struct {
	Org      string `fletch:"org"`
	Duration int64  `fletch:"duration"`
	ID       int64  `fletch:"step_id"`
	Repo     string `fletch:"repo"`
	Path     string `fletch:"path"`
}

// slowestSteps is query 4: each organization's three slowest steps that passed in the last quarter, with ties.
func slowestSteps(in tables) engine.Dataset[slowStep] {
	type step struct {
		ID         int64 `fletch:"step_id"`
		Duration   int64
		Repo, Path string
	}
	type repo struct{ Slug, Org string }
	type ranking struct {
		Org     string
		Slowest []slowStep
	}
	steps := read[step](in, "steps", parquetio.Where("started_at", ">=", engine.NewDate(2025, 10, 1)), parquetio.Where("status", "=", "passed"))
	owned := engine.JoinOn(steps, read[repo](in, "repos"),
		func(s *step, r *repo) engine.Match { return engine.Equal(&s.Repo, &r.Slug) },
		func(s step, r repo) slowStep { return slowStep{r.Org, s.Duration, s.ID, s.Repo, s.Path} })
	rankings := engine.Summarize(owned, func(s *slowStep, r *ranking) agg.Columns {
		return agg.Columns{agg.Key(&r.Org, &s.Org), agg.WithTies(agg.Top(&r.Slowest, s, &s.Duration, 3))}
	})
	return engine.SortBy(engine.FlatMap(rankings, func(r ranking) iter.Seq[slowStep] { return slices.Values(r.Slowest) }),
		engine.Asc(func(s slowStep) string { return s.Org }),
		engine.Desc(func(s slowStep) int64 { return s.Duration }),
		engine.Asc(func(s slowStep) int64 { return s.ID }))
}

type health struct {
	Day          engine.Date              `fletch:"started_on"`
	Runs         int64                    `fletch:"runs"`
	Unsuccessful int64                    `fletch:"unsuccessful"`
	Wasted       engine.Optional[money]   `fletch:"wasted"`
	MeanTest     engine.Optional[float64] `fletch:"mean_test"`
	People       int64                    `fletch:"people"`
}

// dailyHealth is query 6: each day's steps, those that did not pass with their cost, the mean time of tests, and the active users.
func dailyHealth(in tables) engine.Dataset[health] {
	type step struct {
		Started      time.Time              `fletch:"started_at"`
		User         engine.Optional[int64] `fletch:"user_id"`
		Status, Kind string
		Duration     int64
		Cost         money
	}
	type dated = engine.KV[engine.Date, step]
	steps := engine.KeyBy(read[step](in, "steps"), func(s step) engine.Date { return engine.DateOf(s.Started) })
	days := engine.Summarize(steps, func(d *dated, r *health) agg.Columns {
		s := &d.Value
		return agg.Columns{
			agg.Key(&r.Day, &d.Key), agg.Count(&r.Runs),
			agg.If(&s.Status, func(status string) bool { return status != "passed" }, agg.Count(&r.Unsuccessful), agg.Sum(&r.Wasted.Value, &s.Cost)),
			agg.If(s, func(s step) bool { return s.Status == "passed" && s.Kind == "test" }, agg.Mean(&r.MeanTest.Value, &s.Duration)),
			agg.CountDistinct(&r.People, &s.User.Value),
		}
	})
	return engine.SortBy(days, engine.Asc(func(r health) engine.Date { return r.Day }))
}

type reach struct {
	Platform engine.Optional[string] `fletch:"platform"`
	Month    engine.Optional[int64]  `fletch:"month_no"`
	Commits  int64                   `fletch:"commits"`
	People   int64                   `fletch:"people"`
}

// adoption is query 9: the different commits and users by platform, by month, and by both.
func adoption(in tables) engine.Dataset[reach] {
	legacy := activities(in, "legacy", "legacy_tasks",
		source.Column("started_at", "begun"), source.Column("commit_hash", "revision"), source.Column("user_id", "author_no"))
	totals := engine.Summarize(engine.Union(activities(in, "current", "steps"), legacy), func(a *activity, r *reach) agg.Columns {
		platform, month := agg.Key(&r.Platform.Value, &a.Platform), agg.Key(&r.Month.Value, &a.Month)
		return agg.Columns{
			agg.GroupingSets(agg.Columns{platform, month}, agg.Columns{platform}, agg.Columns{month}),
			agg.CountDistinct(&r.Commits, &a.Commit), agg.CountDistinct(&r.People, &a.User.Value),
		}
	})
	return engine.SortBy(totals,
		engine.Asc(func(r reach) engine.Optional[string] { return r.Platform }),
		engine.Asc(func(r reach) engine.Optional[int64] { return r.Month }))
}

type activity struct {
	Platform, Commit string
	Month            int64
	User             engine.Optional[int64]
}

// activities reads the log of one platform.
func activities(in tables, platform, table string, columns ...parquetio.Option) engine.Dataset[activity] {
	type step struct {
		Started time.Time              `fletch:"started_at"`
		Commit  string                 `fletch:"commit_hash"`
		User    engine.Optional[int64] `fletch:"user_id"`
	}
	return engine.Map(read[step](in, table, columns...), func(s step) activity { return activity{platform, s.Commit, int64(s.Started.Month()), s.User} })
}

package main

import (
	"iter"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
)

type event struct {
	UserID int64 `fletch:"user_id"`
	TS     time.Time
	Cents  int64
}

type session struct {
	UserID        int64 `fletch:"user_id"`
	Began, Ended  time.Time
	Events, Cents int64
}

// sessions summarizes each user's runs of events that are at most 30 minutes apart.
func sessions(in inputs) engine.Dataset[session] {
	byUser := engine.KeyBy(read[event](in, "events"), func(e event) int64 { return e.UserID })
	return engine.GroupSorted(byUser, func(user int64, events iter.Seq[event]) iter.Seq[session] {
		return func(yield func(session) bool) {
			var s session
			for e := range events {
				if s.Events == 0 || e.TS.Sub(s.Ended) > 30*time.Minute {
					if s.Events > 0 && !yield(s) {
						return
					}
					s = session{UserID: user, Began: e.TS}
				}
				s.Ended = e.TS
				s.Events++
				s.Cents += e.Cents
			}
			yield(s)
		}
	}, engine.Asc(func(e event) time.Time { return e.TS }))
}

type click struct {
	UserID int64 `fletch:"user_id"`
	TS     time.Time
	Kind   string
}

type progress struct {
	Day                    engine.Date
	Viewed, Carted, Bought int64
}

// funnel counts the users who viewed, then filled a cart, then bought, by the day of their first view.
func funnel(in inputs) engine.Dataset[progress] {
	byUser := engine.KeyBy(read[click](in, "clicks"), func(c click) int64 { return c.UserID })
	users := engine.GroupSorted(byUser, func(_ int64, clicks iter.Seq[click]) iter.Seq[progress] {
		return func(yield func(progress) bool) {
			var p progress
			for c := range clicks {
				switch {
				case c.Kind == "view" && p.Viewed == 0:
					p.Day, p.Viewed = engine.DateOf(c.TS), 1
				case c.Kind == "cart":
					p.Carted = p.Viewed
				case c.Kind == "buy":
					p.Bought = p.Carted
				}
			}
			if p.Viewed > 0 {
				yield(p)
			}
		}
	}, engine.Asc(func(c click) time.Time { return c.TS }))
	return engine.Summarize(users, func(p, r *progress) agg.Columns {
		return agg.Columns{
			agg.Key(&r.Day, &p.Day),
			agg.Sum(&r.Viewed, &p.Viewed),
			agg.Sum(&r.Carted, &p.Carted),
			agg.Sum(&r.Bought, &p.Bought),
		}
	})
}

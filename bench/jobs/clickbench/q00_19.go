package main

import (
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// q0 counts the hits.
func q0(t table, output string) {
	csvio.Write(count(read[struct{}](t)), output)
}

// q1 counts the hits that came from adverts.
func q1(t table, output string) {
	csvio.Write(count(read[advert](t, where("AdvEngineID", "!=", 0))), output)
}

// q2 computes three totals.
func q2(t table, output string) {
	type hit struct{ AdvEngineID, ResolutionWidth int64 }
	type result struct {
		Engines, Hits int64
		Width         float64
	}
	csvio.Write(engine.Summarize(read[hit](t), func(h *hit, r *result) agg.Columns {
		return agg.Columns{agg.Sum(&r.Engines, &h.AdvEngineID), agg.Count(&r.Hits), agg.Mean(&r.Width, &h.ResolutionWidth)}
	}), output)
}

// q3 computes a mean of large integers.
func q3(t table, output string) {
	csvio.Write(engine.Summarize(read[user](t), func(h *user, mean *float64) agg.Columns { return agg.Columns{agg.Mean(mean, &h.UserID)} }), output)
}

// q4 counts the users.
func q4(t table, output string) {
	csvio.Write(engine.Summarize(read[user](t), func(h *user, n *int64) agg.Columns { return agg.Columns{agg.CountDistinct(n, &h.UserID)} }), output)
}

// q5 counts the search phrases.
func q5(t table, output string) {
	csvio.Write(engine.Summarize(read[search](t), func(h *search, n *int64) agg.Columns { return agg.Columns{agg.CountDistinct(n, &h.SearchPhrase)} }), output)
}

// q6 finds the first and the last day.
func q6(t table, output string) {
	type hit struct{ EventDate engine.Date }
	type result struct{ First, Last engine.Date }
	csvio.Write(engine.Summarize(read[hit](t), func(h *hit, r *result) agg.Columns {
		return agg.Columns{agg.Min(&r.First, &h.EventDate), agg.Max(&r.Last, &h.EventDate)}
	}), output)
}

// q7 counts the hits of each advertising network.
func q7(t table, output string) {
	csvio.Write(engine.SortBy(engine.Count(read[advert](t, where("AdvEngineID", "!=", 0))), byCount[advert]()...), output)
}

// q8 finds the regions with the most users.
func q8(t table, output string) {
	type hit struct{ RegionID, UserID int64 }
	csvio.Write(mostUsers(read[hit](t), func(h *hit) (*int64, *int64) { return &h.RegionID, &h.UserID }), output)
}

// mostUsers returns the ten keys with the most distinct users.
func mostUsers[T, K any](hits engine.Dataset[T], fields func(*T) (key *K, userID *int64)) engine.Dataset[engine.KV[K, int64]] {
	return engine.TopN(engine.Summarize(hits, func(h *T, r *engine.KV[K, int64]) agg.Columns {
		key, userID := fields(h)
		return agg.Columns{agg.Key(&r.Key, key), agg.CountDistinct(&r.Value, userID)}
	}, engine.Unordered()), 10, byCount[K]()...)
}

// q9 describes the regions with the most hits.
func q9(t table, output string) {
	type hit struct{ RegionID, AdvEngineID, ResolutionWidth, UserID int64 }
	type result struct {
		Region, Engines, Hits int64
		Width                 float64
		Users                 int64
	}
	results := engine.Summarize(read[hit](t), func(h *hit, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Region, &h.RegionID), agg.Sum(&r.Engines, &h.AdvEngineID), agg.Count(&r.Hits),
			agg.Mean(&r.Width, &h.ResolutionWidth), agg.CountDistinct(&r.Users, &h.UserID)}
	}, engine.Unordered())
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) int64 { return r.Hits }), ascending[result]()), output)
}

// q10 finds the phone models with the most users.
func q10(t table, output string) {
	type hit struct {
		MobilePhoneModel string
		UserID           int64
	}
	csvio.Write(mostUsers(read[hit](t, filled("MobilePhoneModel")), func(h *hit) (*string, *int64) { return &h.MobilePhoneModel, &h.UserID }), output)
}

// q11 is q10 by maker and model.
func q11(t table, output string) {
	type hit struct {
		MobilePhone      int16
		MobilePhoneModel string
		UserID           int64
	}
	type result struct {
		Maker int16
		Model string
		Users int64
	}
	results := engine.Summarize(read[hit](t, filled("MobilePhoneModel")), func(h *hit, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Maker, &h.MobilePhone), agg.Key(&r.Model, &h.MobilePhoneModel), agg.CountDistinct(&r.Users, &h.UserID)}
	}, engine.Unordered())
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) int64 { return r.Users }), ascending[result]()), output)
}

// q12 finds the most frequent search phrases.
func q12(t table, output string) {
	csvio.Write(mostFrequent(read[search](t, filled("SearchPhrase"))), output)
}

// q13 finds the search phrases with the most users.
func q13(t table, output string) {
	csvio.Write(mostUsers(read[userSearch](t, filled("SearchPhrase")), func(h *userSearch) (*string, *int64) { return &h.SearchPhrase, &h.UserID }), output)
}

// q14 is q12 by search engine and phrase.
func q14(t table, output string) {
	type hit struct {
		SearchEngineID int16
		SearchPhrase   string
	}
	csvio.Write(mostFrequent(read[hit](t, filled("SearchPhrase"))), output)
}

// q15 finds the users with the most hits.
func q15(t table, output string) { csvio.Write(mostFrequent(read[user](t)), output) }

// q16 is q15 by user and phrase.
func q16(t table, output string) { csvio.Write(mostFrequent(read[userSearch](t)), output) }

// q17 returns the groups of q16 with the least keys.
func q17(t table, output string) {
	csvio.Write(engine.TopN(engine.Count(read[userSearch](t), engine.Unordered()), 10, ascending[engine.KV[userSearch, int64]]()), output)
}

// q18 is q15 by user, minute and phrase.
func q18(t table, output string) {
	type hit struct {
		UserID       int64
		EventTime    time.Time
		SearchPhrase string
	}
	type key struct {
		User   int64
		Minute int
		Phrase string
	}
	csvio.Write(mostFrequent(engine.Map(read[hit](t), func(h hit) key { return key{h.UserID, h.EventTime.Minute(), h.SearchPhrase} })), output)
}

// q19 finds the hits of one user.
func q19(t table, output string) {
	csvio.Write(read[user](t, where("UserID", "=", 435090932899640449)), output)
}

package main

import (
	"strings"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

// q20 counts the URLs that contain a word.
func q20(t table, output string) {
	csvio.Write(count(containing[page](t, "URL", "google")), output)
}

// q21 finds the search phrases that lead to such URLs.
func q21(t table, output string) {
	type hit struct{ SearchPhrase, URL string }
	type result struct {
		Phrase, URL string
		Hits        int64
	}
	hits := containing[hit](t, "URL", "google", filled("SearchPhrase"))
	results := engine.Summarize(hits, func(h *hit, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Phrase, &h.SearchPhrase), agg.Min(&r.URL, &h.URL), agg.Count(&r.Hits)}
	})
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) int64 { return r.Hits }), ascending[result]()), output)
}

// q22 finds the search phrases that lead to titles with a word.
func q22(t table, output string) {
	type hit struct {
		SearchPhrase, URL, Title string
		UserID                   int64
	}
	type result struct {
		Phrase, URL, Title string
		Hits, Users        int64
	}
	hits := containing[hit](t, "Title", "Google", filled("SearchPhrase"))
	hits = engine.Filter(hits, func(h hit) bool { return !strings.Contains(h.URL, ".google.") })
	results := engine.Summarize(hits, func(h *hit, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Phrase, &h.SearchPhrase), agg.Min(&r.URL, &h.URL), agg.Min(&r.Title, &h.Title),
			agg.Count(&r.Hits), agg.CountDistinct(&r.Users, &h.UserID)}
	})
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) int64 { return r.Hits }), ascending[result]()), output)
}

// q23 returns all columns of the earliest hits of q20.
func q23(t table, output string) {
	type hit struct {
		CounterID                                              int32
		EventDate                                              engine.Date
		UserID                                                 int64
		ClientIP, RegionID                                     int32
		ResolutionWidth, WindowClientWidth, WindowClientHeight int16
		MobilePhone                                            int16
		MobilePhoneModel                                       string
		EventTime                                              time.Time
		WatchID                                                int64
		URL                                                    string
		URLHash                                                int64
		Title, Referer                                         string
		RefererHash                                            int64
		TraficSourceID, SearchEngineID                         int16
		SearchPhrase                                           string
		AdvEngineID                                            int16
		IsRefresh, IsLink, IsDownload, DontCountHits           int16
	}
	hits := containing[hit](t, "URL", "google")
	csvio.Write(engine.TopN(hits, 10, engine.Asc(func(h hit) time.Time { return h.EventTime }), engine.Asc(func(h hit) int64 { return h.WatchID })), output)
}

// q24 finds the earliest search phrases.
func q24(t table, output string) {
	type hit struct {
		EventTime    time.Time
		WatchID      int64
		SearchPhrase string
	}
	first := engine.TopN(read[hit](t, filled("SearchPhrase")), 10,
		engine.Asc(func(h hit) time.Time { return h.EventTime }), engine.Asc(func(h hit) int64 { return h.WatchID }))
	csvio.Write(engine.Map(first, func(h hit) string { return h.SearchPhrase }), output)
}

// q25 finds the least search phrases.
func q25(t table, output string) {
	csvio.Write(engine.TopN(read[search](t, filled("SearchPhrase")), 10, engine.Asc(func(h search) string { return h.SearchPhrase })), output)
}

// q26 is q24 by time and phrase.
func q26(t table, output string) {
	type hit struct {
		EventTime    time.Time
		SearchPhrase string
	}
	first := engine.TopN(read[hit](t, filled("SearchPhrase")), 10,
		engine.Asc(func(h hit) time.Time { return h.EventTime }), engine.Asc(func(h hit) string { return h.SearchPhrase }))
	csvio.Write(engine.Map(first, func(h hit) string { return h.SearchPhrase }), output)
}

// q27 finds the large sites with the longest URLs.
func q27(t table, output string) {
	type hit struct {
		CounterID int64
		URL       string
	}
	type measured struct{ Counter, Length int64 }
	type result struct {
		Counter int64
		Length  float64
		Hits    int64
	}
	hits := engine.Map(read[hit](t, filled("URL")), func(h hit) measured { return measured{h.CounterID, int64(len(h.URL))} })
	results := engine.Summarize(hits, func(h *measured, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Counter, &h.Counter), agg.Mean(&r.Length, &h.Length), agg.Count(&r.Hits)}
	})
	large := engine.Filter(results, func(r result) bool { return r.Hits > 100_000 })
	csvio.Write(engine.TopN(large, 25, engine.Desc(func(r result) float64 { return r.Length }), ascending[result]()), output)
}

// q28 finds the frequent referring hosts with the longest URLs.
func q28(t table, output string) {
	type hit struct{ Referer string }
	type measured struct {
		Host, Referer string
		Length        int64
	}
	type result struct {
		Host    string
		Length  float64
		Hits    int64
		Referer string
	}
	hits := engine.Map(read[hit](t, filled("Referer")), func(h hit) measured { return measured{hostOf(h.Referer), h.Referer, int64(len(h.Referer))} })
	results := engine.Summarize(hits, func(h *measured, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Host, &h.Host), agg.Mean(&r.Length, &h.Length), agg.Count(&r.Hits), agg.Min(&r.Referer, &h.Referer)}
	})
	large := engine.Filter(results, func(r result) bool { return r.Hits > 100_000 })
	csvio.Write(engine.TopN(large, 25, engine.Desc(func(r result) float64 { return r.Length }), ascending[result]()), output)
}

// hostOf returns the host of a URL without "www.", or the whole text if it is no URL. The peers use a regular expression, which costs more.
func hostOf(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	host, _, found := strings.Cut(rest, "/")
	if !found || host == "" || scheme != "http" && scheme != "https" {
		return url
	}
	return strings.TrimPrefix(host, "www.")
}

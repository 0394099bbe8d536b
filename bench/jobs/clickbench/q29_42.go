package main

import (
	"reflect"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/parquetio"
)

// q29 computes the sums of a column plus 0 to 89. Like DuckDB's planner, it derives them from one sum and the count.
func q29(t table, output string) {
	type hit struct{ ResolutionWidth int64 }
	type total struct{ Sum, Count int64 }
	type result struct {
		S0, S1, S2, S3, S4, S5, S6, S7, S8, S9, S10, S11, S12, S13, S14, S15, S16, S17           int64
		S18, S19, S20, S21, S22, S23, S24, S25, S26, S27, S28, S29, S30, S31, S32, S33, S34, S35 int64
		S36, S37, S38, S39, S40, S41, S42, S43, S44, S45, S46, S47, S48, S49, S50, S51, S52, S53 int64
		S54, S55, S56, S57, S58, S59, S60, S61, S62, S63, S64, S65, S66, S67, S68, S69, S70, S71 int64
		S72, S73, S74, S75, S76, S77, S78, S79, S80, S81, S82, S83, S84, S85, S86, S87, S88, S89 int64
	}
	totals := engine.Summarize(read[hit](t), func(h *hit, r *total) agg.Columns {
		return agg.Columns{agg.Sum(&r.Sum, &h.ResolutionWidth), agg.Count(&r.Count)}
	})
	csvio.Write(engine.Map(totals, func(all total) (r result) {
		sums := reflect.ValueOf(&r).Elem()
		for i := range sums.NumField() {
			sums.Field(i).SetInt(all.Sum + int64(i)*all.Count)
		}
		return r
	}), output)
}

// q30 describes the most frequent pairs of a search engine and an address.
func q30(t table, output string) {
	type hit struct {
		ID                         int64 `fletch:"SearchEngineID"`
		ClientIP                   int32
		IsRefresh, ResolutionWidth int64
	}
	busiestClients(engine.Map(read[hit](t, filled("SearchPhrase")), func(h hit) client { return client(h) }), output)
}

// q31 is q30 with a key that is unique.
func q31(t table, output string) { busiestClients(read[client](t, filled("SearchPhrase")), output) }

// q32 is q31 for all hits.
func q32(t table, output string) { busiestClients(read[client](t), output) }

type client struct {
	ID                         int64 `fletch:"WatchID"`
	ClientIP                   int32
	IsRefresh, ResolutionWidth int64
}

// busiestClients describes the ten most frequent pairs of an ID and an address.
func busiestClients(hits engine.Dataset[client], output string) {
	type result struct {
		ID              int64
		Address         int32
		Hits, Refreshes int64
		Width           float64
	}
	results := engine.Summarize(hits, func(c *client, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.ID, &c.ID), agg.Key(&r.Address, &c.ClientIP), agg.Count(&r.Hits),
			agg.Sum(&r.Refreshes, &c.IsRefresh), agg.Mean(&r.Width, &c.ResolutionWidth)}
	}, engine.Unordered())
	csvio.Write(engine.TopN(results, 10, engine.Desc(func(r result) int64 { return r.Hits }),
		engine.Asc(func(r result) int64 { return r.ID }), engine.Asc(func(r result) int32 { return r.Address })), output)
}

// q33 finds the most frequent URLs.
func q33(t table, output string) { csvio.Write(mostFrequent(read[page](t)), output) }

// q34 is q33 with a constant column.
func q34(t table, output string) {
	type result struct {
		One  int
		URL  string
		Hits int64
	}
	csvio.Write(engine.Map(mostFrequent(read[page](t)), func(r engine.KV[page, int64]) result { return result{1, r.Key.URL, r.Value} }), output)
}

// q35 finds the most frequent addresses, with columns that follow from them.
func q35(t table, output string) {
	type hit struct{ ClientIP int64 }
	type result struct{ IP, IP1, IP2, IP3, Hits int64 }
	csvio.Write(engine.Map(mostFrequent(read[hit](t)), func(r engine.KV[hit, int64]) result {
		ip := r.Key.ClientIP
		return result{ip, ip - 1, ip - 2, ip - 3, r.Value}
	}), output)
}

// views selects the hits of one site on some days of July 2013, without refreshes.
func views(first, last int) parquetio.Option {
	return parquetio.AllOf(where("CounterID", "=", 62),
		where("EventDate", "between", engine.NewDate(2013, 7, first), engine.NewDate(2013, 7, last)), where("IsRefresh", "=", 0))
}

var counted = where("DontCountHits", "=", 0)

// q36 finds the site's most frequent URLs.
func q36(t table, output string) {
	csvio.Write(mostFrequent(read[page](t, views(1, 31), counted, filled("URL"))), output)
}

// q37 finds the site's most frequent titles.
func q37(t table, output string) {
	type hit struct{ Title string }
	csvio.Write(mostFrequent(read[hit](t, views(1, 31), counted, filled("Title"))), output)
}

// q38 ranks the site's links.
func q38(t table, output string) {
	csvio.Write(mostFrequentAfter(read[page](t, views(1, 31), where("IsLink", "!=", 0), where("IsDownload", "=", 0)), 1000), output)
}

// q39 ranks the site's pairs of an origin and a URL.
func q39(t table, output string) {
	type hit struct {
		TraficSourceID, SearchEngineID, AdvEngineID int16
		Referer, URL                                string
	}
	hits := engine.Map(read[hit](t, views(1, 31)), func(h hit) hit {
		if h.SearchEngineID != 0 || h.AdvEngineID != 0 {
			h.Referer = ""
		}
		return h
	})
	csvio.Write(mostFrequentAfter(hits, 1000), output)
}

// q40 ranks the pages that one page leads to, by day.
func q40(t table, output string) {
	type hit struct {
		URLHash   int64
		EventDate engine.Date
	}
	hits := read[hit](t, views(1, 31), where("RefererHash", "=", 3594120000172545465), where("TraficSourceID", "=", -1, 6))
	csvio.Write(mostFrequentAfter(hits, 100), output)
}

// q41 ranks the window sizes of one page.
func q41(t table, output string) {
	type hit struct{ WindowClientWidth, WindowClientHeight int16 }
	csvio.Write(mostFrequentAfter(read[hit](t, views(1, 31), where("URLHash", "=", 2868770270353813622), counted), 10_000), output)
}

// q42 counts the site's hits by minute.
func q42(t table, output string) {
	type hit struct{ EventTime time.Time }
	minutes := engine.Map(read[hit](t, views(14, 15), counted), func(h hit) time.Time { return h.EventTime.Truncate(time.Minute) })
	csvio.Write(tenAfter(engine.Count(minutes), 1000, ascending[engine.KV[time.Time, int64]]()), output)
}

package main

import (
	"iter"
	"time"

	"fletch/engine"
)

type trade struct {
	ID     int64
	Symbol string
	TS     time.Time
	Price  float64
	Shares int64
}

type quote struct {
	Symbol   string
	TS       time.Time
	Bid, Ask float64
}

// tick is a trade or a quote.
type tick struct {
	TS              time.Time
	IsTrade         bool
	ID, Shares      int64
	Price, Bid, Ask float64
}

type quotedTrade struct {
	ID       int64
	Symbol   string
	TS       time.Time
	Price    float64
	Shares   int64
	Bid, Ask float64
}

// asOfJoin joins each trade with the latest quote of its symbol.
func asOfJoin(in inputs) engine.Dataset[quotedTrade] {
	quotes := engine.Map(read[quote](in, "quotes"), func(q quote) engine.KV[string, tick] {
		return engine.Pair(q.Symbol, tick{TS: q.TS, Bid: q.Bid, Ask: q.Ask})
	})
	trades := engine.Map(read[trade](in, "trades"), func(t trade) engine.KV[string, tick] {
		return engine.Pair(t.Symbol, tick{TS: t.TS, IsTrade: true, ID: t.ID, Shares: t.Shares, Price: t.Price})
	})
	return engine.GroupSorted(engine.Union(quotes, trades), carryQuotes,
		engine.Asc(func(t tick) time.Time { return t.TS }),
		engine.Asc(func(t tick) bool { return t.IsTrade }))
}

func carryQuotes(symbol string, ticks iter.Seq[tick]) iter.Seq[quotedTrade] {
	return func(yield func(quotedTrade) bool) {
		var latest tick
		quoted := false
		for t := range ticks {
			if !t.IsTrade {
				latest, quoted = t, true
			} else if quoted && !yield(quotedTrade{t.ID, symbol, t.TS, t.Price, t.Shares, latest.Bid, latest.Ask}) {
				return
			}
		}
	}
}

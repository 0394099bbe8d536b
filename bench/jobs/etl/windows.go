package main

import (
	"iter"
	"time"

	"fletch/engine"
)

type payment struct {
	ID       int64
	Account  string
	TS       time.Time
	Merchant string
	Cents    int64
}

type rankedPayment struct {
	ID           int64
	Account      string
	TS           time.Time
	Merchant     string
	Cents        int64
	Previous     engine.Optional[int64]
	Moving, Rank int64
}

// windows adds to each payment the account's previous amount, the sum of its last seven, and the amount's rank.
func windows(in inputs) engine.Dataset[rankedPayment] {
	payments := engine.KeyBy(read[payment](in, "payments"), func(p payment) string { return p.Account })
	summed := engine.GroupSorted(payments, addHistory, engine.Asc(func(p payment) time.Time { return p.TS }))
	byAccount := engine.KeyBy(summed, func(p rankedPayment) string { return p.Account })
	return engine.GroupSorted(byAccount, addRank, engine.Desc(func(p rankedPayment) int64 { return p.Cents }))
}

func addHistory(_ string, payments iter.Seq[payment]) iter.Seq[rankedPayment] {
	return func(yield func(rankedPayment) bool) {
		var previous engine.Optional[int64]
		var last [7]int64
		var sum int64
		oldest := 0
		for p := range payments {
			sum += p.Cents - last[oldest]
			last[oldest] = p.Cents
			oldest = (oldest + 1) % len(last)
			if !yield(rankedPayment{p.ID, p.Account, p.TS, p.Merchant, p.Cents, previous, sum, 0}) {
				return
			}
			previous = engine.Some(p.Cents)
		}
	}
}

func addRank(_ string, payments iter.Seq[rankedPayment]) iter.Seq[rankedPayment] {
	return func(yield func(rankedPayment) bool) {
		var n, rank, cents int64
		for p := range payments {
			n++
			if n == 1 || p.Cents != cents {
				rank, cents = n, p.Cents
			}
			p.Rank = rank
			if !yield(p) {
				return
			}
		}
	}
}

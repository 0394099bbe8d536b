package main

import (
	"strconv"

	"fletch/engine"
	"fletch/engine/agg"
)

// damping is the probability that a reader follows a link of the current page. Otherwise the reader continues at any
// page.
const damping = 0.85

// sums is what every page needs to know about all pages.
type sums struct {
	Pages    int64   // their number
	Dangling float64 // the sum of the ranks of pages without links, whose readers also continue at any page
}

// total returns the sums as a dataset of one record.
func total(pages engine.Dataset[named]) engine.Dataset[sums] {
	dangling := engine.Map(pages, func(p named) float64 {
		if len(p.Value.Links) > 0 {
			return 0
		}
		return p.Value.Rank
	})
	return engine.Summarize(dangling, func(rank *float64, s *sums) agg.Columns {
		return agg.Columns{agg.Count(&s.Pages), agg.Sum(&s.Dangling, rank)}
	})
}

// firstRank gives all pages the same rank. The sum is 1.
func firstRank(p named, all sums) named {
	p.Value.Rank = 1 / float64(all.Pages)
	return p
}

// nextRank computes the rank of a page from the shares that it has received.
func nextRank(p named, all sums) named {
	n := float64(all.Pages)
	p.Value.Rank = (1-damping)/n + damping*(p.Value.Rank+all.Dangling/n)
	return p
}

// ranked is a row of the result.
type ranked struct {
	Page string  `fletch:"page"`
	Rank float64 `fletch:"rank"` // to six digits
}

func nameOf(r ranked) string  { return r.Page }
func rankOf(r ranked) float64 { return r.Rank }

// roundRank removes digits that may differ between runs. The last of the 16 digits of a sum depends on the order in which
// the engine adds floats. Some numbers end in a 5 after the sixth digit and could be rounded either way. roundRank adds a
// tiny amount first, so that they are always rounded up.
func roundRank(p named) ranked {
	text := strconv.FormatFloat(p.Value.Rank*(1+1e-12), 'g', 6, 64)
	rank, _ := strconv.ParseFloat(text, 64) //nolint:errcheck // text is a number
	return ranked{p.Key, rank}
}

package main

import (
	"iter"
	"strconv"

	"fletch/engine"
	"fletch/engine/agg"
)

// damping is the probability that a reader follows a link of the current page. Otherwise the reader continues at any
// page.
const damping = 0.85

// share is an amount of rank that a page receives through links.
type share struct {
	To   string
	Rank float64
}

// step is one iteration: it returns the pages with their next ranks.
func step(pages engine.Dataset[page]) engine.Dataset[page] {
	received := engine.Summarize(engine.FlatMap(pages, shares), func(s, sum *share) agg.Columns {
		return agg.Columns{agg.Key(&sum.To, &s.To), agg.Sum(&sum.Rank, &s.Rank)}
	}, engine.Unordered())
	// A left join keeps the pages that nothing links to. They receive zero.
	updated := engine.LeftJoinOn(pages, received,
		func(p *page, s *share) engine.Match { return engine.Equal(&p.Name, &s.To) },
		func(p page, s engine.Optional[share]) page {
			p.Before, p.Rank = p.Rank, s.Value.Rank
			return p
		})
	return engine.MapWith(updated, total(pages), nextRank)
}

// shares divides a page's rank equally among the pages that it links to.
func shares(p page) iter.Seq[share] {
	return func(yield func(share) bool) {
		for _, to := range p.Links {
			if !yield(share{to, p.Rank / float64(len(p.Links))}) {
				return
			}
		}
	}
}

// sums is what every page needs to know about all pages.
type sums struct {
	Pages    int64   // their number
	Dangling float64 // the sum of the ranks of pages without links, whose readers also continue at any page
}

// total returns the sums as a dataset of one record.
func total(pages engine.Dataset[page]) engine.Dataset[sums] {
	dangling := engine.Map(pages, func(p page) float64 {
		if len(p.Links) > 0 {
			return 0
		}
		return p.Rank
	})
	return engine.Summarize(dangling, func(rank *float64, s *sums) agg.Columns {
		return agg.Columns{agg.Count(&s.Pages), agg.Sum(&s.Dangling, rank)}
	})
}

// firstRank gives all pages the same rank. The sum is 1.
func firstRank(p page, all sums) page {
	p.Rank = 1 / float64(all.Pages)
	return p
}

// nextRank computes the rank of a page from the shares that it has received.
func nextRank(p page, all sums) page {
	n := float64(all.Pages)
	p.Rank = (1-damping)/n + damping*(p.Rank+all.Dangling/n)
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
func roundRank(p page) ranked {
	text := strconv.FormatFloat(p.Rank*(1+1e-12), 'g', 6, 64)
	rank, _ := strconv.ParseFloat(text, 64) //nolint:errcheck // text is a number
	return ranked{p.Name, rank}
}

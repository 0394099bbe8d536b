package main

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"fletch/engine"
)

// page is the state of a page. It contains the page's links, so that each iteration needs only one shuffle of pages.
type page struct {
	Rank   float64
	Before float64  // its rank in the previous iteration
	Links  []string // the pages that it links to, each once
}

// named is a page with its name.
type named = engine.KV[string, page]

// parse reads a link from a line, and emits both of its pages. Empty lines and lines that begin with # contain no link.
func parse(t *engine.Task, line string, emit func(engine.KV[string, string])) error {
	fields := strings.Fields(line)
	if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
		return nil
	}
	if len(fields) != 2 {
		return fmt.Errorf("%.100q is not a link: write the names of two pages", line)
	}
	t.Add("links", 1)
	emit(engine.Pair(fields[0], fields[1]))
	emit(engine.Pair(fields[1], ""))
	return nil
}

// newPage returns a page with the given links.
func newPage(name string, links iter.Seq[string]) iter.Seq[named] {
	var p page
	for to := range links {
		if to != "" {
			p.Links = append(p.Links, to)
		}
	}
	slices.Sort(p.Links)
	p.Links = slices.Compact(p.Links)
	return slices.Values([]named{engine.Pair(name, p)})
}

// passOn gives each page that p links to a share of p's rank, and gives p its links and its present rank.
func passOn(p named) iter.Seq[named] {
	links := p.Value.Links
	return func(yield func(named) bool) {
		for _, to := range links {
			if !yield(engine.Pair(to, page{Rank: p.Value.Rank / float64(len(links))})) {
				return
			}
		}
		yield(engine.Pair(p.Key, page{Before: p.Value.Rank, Links: links}))
	}
}

// plus adds up what two calls of passOn have given to a page. At most one of them gives links.
func (p page) plus(q page) page {
	if len(q.Links) > 0 {
		p.Links = q.Links
	}
	return page{Rank: p.Rank + q.Rank, Before: p.Before + q.Before, Links: p.Links}
}

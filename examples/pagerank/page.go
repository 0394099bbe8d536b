package main

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"fletch/engine"
)

// page is the state of the loop.
type page struct {
	Name   string
	Rank   float64
	Before float64  // its rank in the previous iteration
	Links  []string // the pages that it links to, each once
}

// link leads from one page to another. If To is empty, it only records that the page From exists.
type link struct{ From, To string }

// parse reads a link from a line, and emits both of its pages. Empty lines and lines that begin with # contain no link.
func parse(t *engine.Task, line string, emit func(link)) error {
	fields := strings.Fields(line)
	if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
		return nil
	}
	if len(fields) != 2 {
		return fmt.Errorf("%.100q is not a link: write the names of two pages", line)
	}
	t.Add("links", 1)
	emit(link{From: fields[0], To: fields[1]})
	emit(link{From: fields[1]})
	return nil
}

// newPage returns a page with the given links.
func newPage(name string, links iter.Seq[link]) iter.Seq[page] {
	var targets []string
	for l := range links {
		if l.To != "" {
			targets = append(targets, l.To)
		}
	}
	slices.Sort(targets)
	return slices.Values([]page{{Name: name, Links: slices.Compact(targets)}})
}

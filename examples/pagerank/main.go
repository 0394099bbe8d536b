// Package main ranks pages by the links between them: PageRank, until the ranks settle or for a given number of iterations.
package main

import (
	"flag"
	"fmt"
	"math"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("pagerank", flag.ContinueOnError)
	input := flags.String("input", "", "text files with one link on each line: a page, and the page that it links to")
	output := flags.String("output", "", "directory for the ranks")
	iterations := flags.Int("iterations", 10, "the most times that pages pass on their ranks (with --tolerance: 1000)")
	tolerance := flags.Float64("tolerance", 0, "stop when no rank has changed by this much, such as 1e-9")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if *iterations < 0 {
		return nil, fmt.Errorf("--iterations %d: it must be 0 or more", *iterations)
	}
	if !(*tolerance >= 0) {
		return nil, fmt.Errorf("--tolerance %v: it must be 0 or more", *tolerance)
	}
	limited := false
	if flags.Visit(func(f *flag.Flag) { limited = limited || f.Name == "iterations" }); *tolerance > 0 && !limited {
		*iterations = 1000
	}
	job := engine.NewJob("pagerank")
	links := engine.Process(textio.Read(job, *input), parse)
	pages := engine.GroupByKey(engine.KeyBy(links, func(l link) string { return l.From }), newPage)
	pages = engine.MapWith(pages, total(pages), firstRank)
	pages, _ = engine.Iterate(pages, *iterations, func(pages engine.Dataset[page]) (engine.Dataset[page], engine.Dataset[bool]) {
		next := step(pages)
		return next, engine.Map(next, func(p page) bool { return math.Abs(p.Rank-p.Before) < *tolerance })
	})
	csvio.Write(engine.SortBy(engine.Map(pages, roundRank), engine.Desc(rankOf), engine.Asc(nameOf)), *output)
	return job, nil
}

func main() { local.Main(Job) }

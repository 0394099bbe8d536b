// Package main ranks pages by the links between them: PageRank, after a given number of iterations.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work. It unrolls the iterations: the graph contains the operators of all of them.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("pagerank", flag.ContinueOnError)
	input := flags.String("input", "", "text files with one link on each line: a page, and the page that it links to")
	output := flags.String("output", "", "directory for the ranks")
	iterations := flags.Int("iterations", 10, "number of times that pages pass on their ranks")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if *iterations < 0 {
		return nil, fmt.Errorf("--iterations %d: it must be 0 or more", *iterations)
	}
	job := engine.NewJob("pagerank")
	links := engine.Process(textio.Read(job, *input), parse)
	pages := engine.GroupByKey(links, newPage)
	pages = engine.MapWith(pages, total(pages), firstRank)
	for range *iterations {
		received := engine.Reduce(engine.FlatMap(pages, passOn), page.plus)
		pages = engine.MapWith(received, total(pages), nextRank)
	}
	csvio.Write(engine.SortBy(engine.Map(pages, round), engine.Desc(rankOf), engine.Asc(nameOf)), *output)
	return job, nil
}

func main() { local.Main(Job) }

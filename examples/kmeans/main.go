// Package main groups points into k clusters, by Lloyd's algorithm.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("kmeans", flag.ContinueOnError)
	input := flags.String("input", "", "text files with one point on each line: numbers, separated by commas or spaces")
	output := flags.String("output", "", "directory for the clusters")
	k := flags.Int("k", 3, "the number of clusters")
	rounds := flags.Int("iterations", 100, "the most times that the centres move")
	tolerance := flags.Float64("tolerance", 1e-9, "stop when no centre has moved further")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if *k < 1 || *rounds < 1 {
		return nil, fmt.Errorf("--k %d, --iterations %d: both must be 1 or more", *k, *rounds)
	}
	job := engine.NewJob("kmeans")
	points := engine.Process(textio.Read(job, *input), parse)
	clusters := engine.Map(engine.TopN(engine.Distinct(points), *k, engine.Asc(shuffled)), newCluster)
	clusters, _ = engine.Iterate(clusters, *rounds, func(clusters engine.Dataset[cluster]) (engine.Dataset[cluster], engine.Dataset[bool]) {
		next := step(clusters, points)
		return next, engine.Map(next, func(c cluster) bool { return c.Moved <= *tolerance })
	})
	jsonio.Write(engine.SortBy(clusters, engine.Asc(func(c cluster) []float64 { return c.Centre })), *output)
	return job, nil
}

func main() { local.Main(Job) }

// Package main passes weights along the edges of a graph for a number of rounds, either in a loop or unrolled. Each round is a join and a sum.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/local"
)

type pair = engine.KV[int64, int64]

const (
	degree  = 4
	modulus = 1_000_003
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("rounds", flag.ContinueOnError)
	nodes := flags.Int64("nodes", 1, "of the graph")
	rounds := flags.Int("rounds", 1, "how many to run")
	unrolled := flags.Bool("unrolled", false, "declare the operators of each round separately")
	output := flags.String("output", "", "directory for the weights")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("rounds")
	edges := engine.Map(engine.Range(job, 0, degree**nodes), func(n int64) pair { return engine.Pair(n/degree, n*modulus%*nodes) })
	weights := engine.Map(engine.Range(job, 0, *nodes), func(n int64) pair { return engine.Pair(n, n) })
	step := func(weights engine.Dataset[pair]) engine.Dataset[pair] {
		passed := engine.JoinOn(weights, edges,
			func(weight, edge *pair) engine.Match { return engine.Equal(&weight.Key, &edge.Key) },
			func(weight, edge pair) pair { return engine.Pair(edge.Value, weight.Value%modulus) })
		return engine.Summarize(passed, func(p, sum *pair) agg.Columns {
			return agg.Columns{agg.Key(&sum.Key, &p.Key), agg.Sum(&sum.Value, &p.Value)}
		})
	}
	if *unrolled {
		for range *rounds {
			weights = step(weights)
		}
	} else {
		weights, _ = engine.Iterate(weights, *rounds, func(weights engine.Dataset[pair]) (engine.Dataset[pair], engine.Dataset[bool]) {
			next := step(weights)
			return next, engine.Map(next, func(p pair) bool { return p.Value < 0 })
		})
	}
	csvio.Write(weights, *output)
	return job, nil
}

func main() { local.Main(Job) }

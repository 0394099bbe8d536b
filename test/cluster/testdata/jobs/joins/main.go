// Command joins writes the results of the random joins of package joingraph, each to a directory with the number of its seed.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
	"fletch/test/internal/joingraph"
)

// Job declares the joins.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("joins", flag.ContinueOnError)
	first := flags.Uint64("seed", 1, "the first seed")
	graphs := flags.Uint64("graphs", 1, "how many seeds")
	padded := flags.Bool("padded", false, "make the inputs too large for lookups")
	input := flags.String("input", "", "directory with the stored tables of each seed")
	output := flags.String("output", "", "directory for the results")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("joins")
	for seed := *first; seed < *first+*graphs; seed++ {
		g, _ := joingraph.New(seed, *padded)
		results := g.Declare(job, fmt.Sprint(*input, "/", seed))
		lines := engine.Map(results, func(r joingraph.Result) string { return fmt.Sprint(r) })
		textio.Write(lines, fmt.Sprint(*output, "/", seed))
	}
	return job, nil
}

func main() { local.Main(Job) }

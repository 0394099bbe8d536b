// Package main answers a join question of db-benchmark.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("join", flag.ContinueOnError)
	question := flags.Int("question", 1, "number of the question: 1 to 5")
	input := flags.String("input", "", "CSV or Parquet file of the large table")
	with := flags.String("with", "", "CSV or Parquet file of the table to join it with")
	output := flags.String("output", "", "directory for the joined rows")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	ask, ok := questions[*question]
	if !ok {
		return nil, fmt.Errorf("there is no question %d: choose 1 to 5", *question)
	}
	job := engine.NewJob("join")
	ask(read[row](job, *input), *with, *output)
	return job, nil
}

func main() { local.Main(Job) }

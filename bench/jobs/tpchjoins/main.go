// Command tpchjoins answers the queries of TPC-H that join four or more tables. It uses JoinAll, with the inputs in the order of the
// SQL, and is not to be tuned. Command tpch has the same queries in an order that was chosen by hand.
package main

import (
	"flag"
	"fmt"
	"maps"
	"slices"

	"fletch/engine"
	"fletch/local"
)

var queries = map[int]func(db database, output string){2: q2, 5: q5, 7: q7, 8: q8, 9: q9, 10: q10, 21: q21}

func main() { local.Main(Job) }

// Job declares the query that the flag --query names.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("tpchjoins", flag.ContinueOnError)
	number := flags.Int("query", 2, "number of the query")
	input := flags.String("input", "", "directory with a Parquet file for each table")
	output := flags.String("output", "", "directory for the answer")
	order := flags.Uint64("order", 0, "seed for a random order of JoinAll's inputs; 0 for the order of the SQL")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	declare, ok := queries[*number]
	if !ok {
		return nil, fmt.Errorf("there is no query %d: choose one of %v", *number, slices.Sorted(maps.Keys(queries)))
	}
	job := engine.NewJob("tpchjoins")
	declare(database{job, *input, *order}, *output)
	return job, nil
}

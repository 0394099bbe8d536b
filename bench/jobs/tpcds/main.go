// Package main answers a query of TPC-DS. Package tpcds has the queries in SQL.
package main

import (
	"flag"
	"fmt"
	"maps"
	"slices"

	"fletch/engine"
	"fletch/local"
)

var queries = map[int]func(db database, output string){
	1: q1, 3: q3, 7: q7, 15: q15, 19: q19, 22: q22, 27: q27, 36: q36, 40: q40, 42: q42, 43: q43,
	46: q46, 48: q48, 56: q56, 65: q65, 67: q67, 88: q88, 93: q93, 94: q94, 96: q96, 97: q97, 98: q98,
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("tpcds", flag.ContinueOnError)
	number := flags.Int("query", 1, "number of the query")
	input := flags.String("input", "", "directory with a Parquet file for each table")
	output := flags.String("output", "", "directory for the answer")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	query, ok := queries[*number]
	if !ok {
		return nil, fmt.Errorf("there is no query %d: choose one of %v", *number, slices.Sorted(maps.Keys(queries)))
	}
	job := engine.NewJob("tpcds")
	query(database{job, *input}, *output)
	return job, nil
}

func main() { local.Main(Job) }

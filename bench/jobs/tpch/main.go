// Package main answers a query of TPC-H. Package tpch has the queries in SQL.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/local"
)

var queries = []func(db database, output string){
	q1, q2, q3, q4, q5, q6, q7, q8, q9, q10, q11, q12, q13, q14, q15, q16, q17, q18, q19, q20, q21, q22,
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("tpch", flag.ContinueOnError)
	query := flags.Int("query", 1, "number of the query: 1 to 22")
	input := flags.String("input", "", "directory with a Parquet file for each table")
	output := flags.String("output", "", "directory for the answer")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *query < 1 || *query > len(queries) {
		return nil, fmt.Errorf("there is no query %d: choose 1 to %d", *query, len(queries))
	}
	job := engine.NewJob("tpch")
	queries[*query-1](database{job, *input}, *output)
	return job, nil
}

func main() { local.Main(Job) }

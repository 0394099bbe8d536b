// Package main answers a query of ClickBench. Package clickbench has the queries in SQL.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/local"
)

var queries = []func(t table, output string){
	q0, q1, q2, q3, q4, q5, q6, q7, q8, q9, q10, q11, q12, q13, q14, q15, q16, q17, q18, q19, q20, q21, q22,
	q23, q24, q25, q26, q27, q28, q29, q30, q31, q32, q33, q34, q35, q36, q37, q38, q39, q40, q41, q42,
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("clickbench", flag.ContinueOnError)
	query := flags.Int("query", 0, "number of the query: 0 to 42")
	input := flags.String("input", "", "directory with the file hits.parquet")
	output := flags.String("output", "", "directory for the answer")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *query < 0 || *query >= len(queries) {
		return nil, fmt.Errorf("there is no query %d: choose 0 to %d", *query, len(queries)-1)
	}
	job := engine.NewJob("clickbench")
	queries[*query](table{job, *input}, *output)
	return job, nil
}

func main() { local.Main(Job) }

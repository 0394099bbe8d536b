package suite

import "fletch/bench/joins"

var skewedJoins = workload{
	title:     "Skewed joins",
	queries:   joins.Set,
	titles:    joins.Titles,
	job:       "./jobs/joins",
	generate:  generateWithPython("make_joins.py"),
	opponents: []string{duckdb, polars},
	mean:      bounds{duckdb: 0.9, polars: 1},
	worst:     bounds{duckdb: 1.5},
}

// Package etl has 14 jobs that move every record and write Parquet, in DuckDB's SQL. In a query, $input stands for the
// directory that python/make_etl.py fills. jobs/etl has the jobs for Fletch, and python/polars_etl.py for Polars.
package etl

import (
	"embed"

	"fletch/bench/queries"
)

//go:embed queries
var files embed.FS

// Set is the jobs. They name their own inputs, so it has no tables.
var Set = queries.Set{Name: "etl", Files: files}

// Funnel is the number of the job that the peers do with joins, and Fletch with a sorted group.
const Funnel = 2

// Partitioned is the number of the job whose result has a directory for each country.
const Partitioned = 10

// Titles describes the jobs, by number.
var Titles = map[int]string{
	1:           "sessions",
	Funnel:      "funnel",
	3:           "rank, lag and moving sum",
	4:           "as-of join",
	5:           "latest row per key",
	6:           "TF-IDF",
	7:           "inverted index",
	8:           "triangles",
	9:           "PageRank",
	Partitioned: "gzip JSON to partitions",
	11:          "CSV to Parquet",
	12:          "rewrite 54 columns",
	13:          "parse logs",
	14:          "explode lists",
}

// Package tpch has the 22 queries of TPC-H in SQL, with the parameters that its specification gives for validation. DuckDB, Polars
// and DataFusion run them unchanged. Query 11 also orders by its key, so that every answer has only one correct order.
package tpch

import (
	"embed"

	"fletch/bench/queries"
)

// Queries is the number of the last query. The first is 1.
const Queries = 22

//go:embed tables.txt queries
var files embed.FS

// Set has the queries. They read the tables as tpchgen-cli writes them.
var Set = queries.Set{Name: "tpch", Files: files}

// Package tpcds has 22 queries in SQL that are derived from those of TPC-DS with the same numbers. Their times are not comparable with
// published TPC-DS results.
//
// Each query orders by enough columns that its answer has only one correct order, with null as the least value. Queries 1 and 65 join their
// totals with the means, query 88 counts in one pass instead of eight, and query 93 has an inner join and a reason that exists at every scale.
package tpcds

import (
	"embed"

	"fletch/bench/queries"
)

//go:embed tables.txt queries
var files embed.FS

// Set has the queries. They read the tables as python/make_tpcds.py writes them.
var Set = queries.Set{Name: "tpcds", Files: files}

// Package analyses has ten queries in SQL about the logs of a CI service. They come from no standard benchmark, and were chosen before any
// was measured.
//
// Each query orders by enough columns that its answer has only one correct order, with null as the least value. Answers have dates instead of
// timestamps, which each engine prints in its own way.
package analyses

import (
	"embed"

	"fletch/bench/queries"
)

//go:embed tables.txt queries
var files embed.FS

// Set has the queries. They read the tables as python/make_analyses.py writes them.
var Set = queries.Set{Name: "analyses", Files: files}

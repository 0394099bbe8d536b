// Package clickbench has the 43 queries of ClickBench (https://github.com/ClickHouse/ClickBench, by Alexey Milovidov and others), and generates
// a log of page views that resembles its table. Results are not comparable with the published ones, which use the real data.
//
// The queries are numbered from 0, as in ClickBench, and are written from their meaning. Each orders by enough columns to have only
// one correct answer; so does query 17, for which ClickBench accepts any ten groups. Lengths are in bytes.
package clickbench

import (
	"embed"

	"fletch/bench/queries"
)

//go:embed tables.txt queries
var files embed.FS

// Set has the queries.
var Set = queries.Set{Name: "clickbench", Files: files}

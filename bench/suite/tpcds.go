package suite

import "fletch/bench/tpcds"

var tpcdsWorkload = workload{
	title: "TPC-DS", queries: tpcds.Set, generate: generateWithPython("make_tpcds.py"),
	floats:    []string{"avg_quantity", "avg_list_price", "avg_coupon", "avg_price", "margin", "class_share"},
	job:       "./jobs/tpcds",
	opponents: allPeers,
	mean:      bounds{duckdb: 0.8, polars: 1.25},
	worst:     bounds{duckdb: 1.5},
}

package suite

import (
	"context"
	"fmt"

	"fletch/bench/etl"
	"fletch/bench/report"
)

var etlWorkload = workload{
	title:     "ETL",
	queries:   etl.Set,
	titles:    etl.Titles,
	generate:  generateWithPython("make_etl.py"),
	floats:    []string{"score", "rank"},
	parquet:   true,
	job:       "./jobs/etl",
	opponents: []string{duckdb, polars},
	mean:      bounds{duckdb: 0.75, polars: 0.95},
	worst:     bounds{duckdb: 1.5},
	each:      map[int]bounds{etl.Funnel: {duckdb: 0}}, // the peers use another algorithm
}

// etlAgainstPeers also shows the sizes of the results, and has a target for the number of files in a small one.
func etlAgainstPeers(ctx context.Context, c Config) ([]report.Row, error) {
	const smallMB, maxFiles = 128, 16
	rows, err := etlWorkload.againstPeers(ctx, c)
	for i, r := range rows {
		if r.Files == 0 { // a mean
			continue
		}
		rows[i].Notes = append(r.Notes, fmt.Sprintf("wrote %.1f MB", r.OutputMB))
		if r.Contestant == fletch && r.OutputMB < smallMB {
			rows[i].Targets = append(r.Targets, report.AtMost("files", float64(r.Files), maxFiles, ""))
		}
	}
	return rows, err
}

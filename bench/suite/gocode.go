package suite

import (
	"context"
	"os/exec"

	"fletch/bench/gocode"
)

// goWorkload has the jobs whose work is Go code. Its bounds for the base apply to release 1.10, the commit 436aba26.
var goWorkload = workload{
	title:     "Go code",
	queries:   gocode.Set,
	titles:    gocode.Titles,
	job:       "./jobs/gocode",
	floats:    []string{"score", "rank"},
	parquet:   true,
	generate:  generateGoInputs,
	opponents: []string{plain, duckdb, polars},
	absent: map[string][]int{
		plain:  {gocode.JobNestedParquet},
		duckdb: {gocode.JobMessages, gocode.JobLargeRecords},
		polars: {gocode.JobKMeans, gocode.JobNaiveBayes, gocode.JobNestedJSON, gocode.JobMessages},
	},
	outsideMean: []int{gocode.JobSetsByReduce, gocode.JobSetsByGroup},
	mean:        bounds{plain: 0.45, duckdb: 0.7, polars: 0.85},
	worst:       bounds{plain: 1.1},
	each: map[int]bounds{
		gocode.JobTrigrams:      {base: 0.7},
		gocode.JobKMeans:        {base: 0.7},
		gocode.JobNestedParquet: {base: 0.5},
		gocode.JobMessages:      {base: 0.7},
		gocode.JobSetsByFold:    {base: 0.5},
		gocode.JobRounds:        {base: 0.7},
		gocode.JobSetsByReduce:  {base: 0.5},
	},
}

func generateGoInputs(ctx context.Context, c Config, scale, dir string) error {
	if err := build(ctx, c, c.Module, "./cmd/gocodedata"); err != nil {
		return err
	}
	return runCommand(exec.CommandContext(ctx, c.bin("gocodedata"), "--scale", scale, "--dir", dir))
}

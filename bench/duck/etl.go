package duck

import (
	"context"
	"strings"

	"fletch/bench/etl"
)

// ETL runs a job of package etl, given by its number. dir has the inputs.
func ETL(ctx context.Context, number int, dir string, c Config) error {
	query, err := etl.Set.SQL(number)
	if err != nil {
		return err
	}
	query = strings.ReplaceAll(query, "$input", strings.ReplaceAll(dir, "'", "''"))
	layout := "per_thread_output true"
	if number == etl.Partitioned {
		layout = "partition_by country"
	}
	return write(ctx, query, "format parquet, compression zstd, compression_level 1, "+layout, c)
}

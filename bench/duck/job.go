package duck

import (
	"context"
	"strings"

	"fletch/bench/etl"
	"fletch/bench/queries"
)

// Job runs a query that names its own inputs in dir, and writes the result as Parquet.
func Job(ctx context.Context, set queries.Set, number int, dir string, c Config) error {
	query, err := set.SQL(number)
	if err != nil {
		return err
	}
	query = strings.ReplaceAll(query, "$input", strings.ReplaceAll(dir, "'", "''"))
	layout := "per_thread_output true"
	if set.Name == etl.Set.Name && number == etl.Partitioned {
		layout = "partition_by country"
	}
	return write(ctx, query, "format parquet, compression zstd, compression_level 1, "+layout, c)
}

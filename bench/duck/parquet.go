package duck

import (
	"context"
	"fmt"
)

// sixColumns are what the job jobs/columns copies.
const sixColumns = "id1, id3, id4, id6, v1, v3"

// Convert writes a table of db-benchmark from a CSV file to a single Parquet file.
func Convert(ctx context.Context, input string, c Config) error {
	query := fmt.Sprintf("from read_csv(%s, header = true, auto_type_candidates = ['INTEGER', 'DOUBLE', 'VARCHAR'])", quote(input))
	return write(ctx, query, "format parquet, compression zstd", c)
}

// Columns copies six columns of the table for grouping from Parquet to Parquet.
func Columns(ctx context.Context, input string, c Config) error {
	query := fmt.Sprintf("select %s from read_parquet(%s)", sixColumns, quote(input))
	return write(ctx, query, "format parquet, compression zstd, per_thread_output true", c)
}

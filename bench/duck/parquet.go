package duck

import (
	"context"
	"fmt"
	"path/filepath"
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

// Summary writes one line that is the same for directories of files with the same six columns, whatever the order of their rows.
func Summary(ctx context.Context, input string, c Config) error {
	query := fmt.Sprintf("select concat(count(*), ' ', sum(hash(%s)::hugeint)) from read_parquet(%s)", sixColumns, quote(filepath.Join(input, "*.parquet")))
	return CopyLines(ctx, query, c)
}

package duck

import (
	"context"
	"fmt"
)

// Convert writes a table of db-benchmark from a CSV file to a single Parquet file.
func Convert(ctx context.Context, input string, c Config) error {
	query := fmt.Sprintf("from read_csv(%s, header = true, auto_type_candidates = ['INTEGER', 'DOUBLE', 'VARCHAR'])", quote(input))
	return write(ctx, query, "format parquet, compression zstd", c)
}

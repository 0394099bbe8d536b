package duck

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"fletch/bench/queries"
)

// Query returns a query of a set, given by its number. dir has the tables.
func Query(set queries.Set, number int, dir string) (string, error) {
	names, err := set.Tables()
	if err != nil {
		return "", err
	}
	query, err := set.SQL(number)
	var tables []string
	for _, name := range names {
		// Without "not materialized", a table that the query names twice is copied into memory first.
		tables = append(tables, fmt.Sprintf("%s as not materialized (%s)", name, readParquet(filepath.Join(dir, name+".parquet"))))
	}
	if rest, ok := strings.CutPrefix(query, "with "); ok {
		query = ", " + rest
	}
	return fmt.Sprintf("with %s %s", strings.Join(tables, ", "), query), err
}

func readParquet(file string) string { return fmt.Sprintf("from read_parquet(%s)", quote(file)) }

// CopyInOrder writes the rows of a query to a single file, in order.
func CopyInOrder(ctx context.Context, query string, c Config) error {
	return write(ctx, query, "format csv, header true", c)
}

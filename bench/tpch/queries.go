// Package tpch has the 22 queries of TPC-H in SQL, with the parameters that its specification gives for validation. DuckDB, Polars,
// DataFusion and Spark run them unchanged. Query 11 also orders by its key, so that every answer has only one correct order.
package tpch

import (
	"embed"
	"fmt"
)

// Queries is the number of the last query. The first is 1.
const Queries = 22

// Tables are the names of the tables. Each is a file NAME.parquet, as tpchgen-cli writes it.
var Tables = []string{"customer", "lineitem", "nation", "orders", "part", "partsupp", "region", "supplier"}

//go:embed queries
var queries embed.FS

// Query returns a query in SQL.
func Query(number int) (string, error) {
	text, err := queries.ReadFile(fmt.Sprintf("queries/%02d.sql", number))
	if err != nil {
		return "", fmt.Errorf("there is no query %d: choose 1 to %d", number, Queries)
	}
	return string(text), nil
}

package duck

import (
	"fmt"

	"fletch/bench/dbbench"
)

// Join returns the query of package dbbench. x and y are the Parquet files of its tables.
func Join(x, y string) string {
	return fmt.Sprintf("with x as (%s), y as (%s) %s", readParquet(x), readParquet(y), dbbench.Question)
}

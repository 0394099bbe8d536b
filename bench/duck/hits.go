package duck

import (
	"context"
	"fmt"

	"fletch/bench/clickbench"
)

// Hits writes the lines of clickbench.File to a Parquet file, in the order of the real table.
func Hits(ctx context.Context, input string, c Config) error {
	c.Cores = 1 // with more, the row groups may differ in size
	query := fmt.Sprintf(`
		from read_csv(%s, columns = %s, auto_detect = false, header = false, delim = '\t', quote = '', escape = '', nullstr = '\N')
		order by CounterID, EventDate, UserID, EventTime, WatchID`, quote(input), clickbench.Columns)
	return write(ctx, query, "format parquet, compression snappy, row_group_size 122880", c)
}

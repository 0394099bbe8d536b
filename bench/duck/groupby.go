package duck

import (
	"fmt"
	"path/filepath"

	"fletch/bench/dbbench"
)

// GroupBy returns the query for a group-by question, given by its number. input is the file of the table, CSV or Parquet.
func GroupBy(question int, input string) (string, error) {
	query, err := dbbench.Question(fmt.Sprintf("groupby-%d", question))
	return fmt.Sprintf("with x as (%s) %s", readTable(input, groupByColumns), query), err
}

const groupByColumns = `{'id1': 'VARCHAR', 'id2': 'VARCHAR', 'id3': 'VARCHAR', 'id4': 'INTEGER', 'id5': 'INTEGER', 'id6': 'INTEGER',
	'v1': 'INTEGER', 'v2': 'INTEGER', 'v3': 'DOUBLE'}`

func readParquet(file string) string { return fmt.Sprintf("from read_parquet(%s)", quote(file)) }

// readTable reads a Parquet file, or a CSV file that has a header and known columns, but no quoted fields.
func readTable(file, columns string) string {
	if filepath.Ext(file) == ".parquet" {
		return readParquet(file)
	}
	return fmt.Sprintf(`from read_csv(%s, columns = %s, auto_detect = false, header = true, delim = ',', quote = '', escape = '')`, quote(file), columns)
}

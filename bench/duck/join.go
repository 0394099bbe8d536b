package duck

import (
	"fmt"

	"fletch/bench/dbbench"
)

// Join returns the query for a join question, given by its number. x and y are the files of the tables, CSV or Parquet.
func Join(question int, x, y string) (string, error) {
	query, err := dbbench.Question(fmt.Sprintf("join-%d", question))
	columns := `{'id1': 'INTEGER', 'id2': 'INTEGER', 'id4': 'VARCHAR', 'id5': 'VARCHAR', 'v2': 'DOUBLE'}`
	switch question {
	case 1:
		columns = `{'id1': 'INTEGER', 'id4': 'VARCHAR', 'v2': 'DOUBLE'}`
	case 5:
		columns = "{" + allKeys + ", 'v2': 'DOUBLE'}"
	}
	return fmt.Sprintf("with x as (%s), y as (%s) %s", readTable(x, "{"+allKeys+", 'v1': 'DOUBLE'}"), readTable(y, columns), query), err
}

const allKeys = `'id1': 'INTEGER', 'id2': 'INTEGER', 'id3': 'INTEGER', 'id4': 'VARCHAR', 'id5': 'VARCHAR', 'id6': 'VARCHAR'`

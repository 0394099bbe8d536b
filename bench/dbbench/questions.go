package dbbench

import (
	"embed"
	"fmt"
)

//go:embed questions
var questions embed.FS

// Question returns a question in SQL: groupby-1 to groupby-10, or join-1 to join-5. Its tables are x and y. As in
// Fletch's jobs, a key of one column is named key, and a single value is named value.
//
// An inner join names the smaller table first, because DataFusion keeps the first one in memory. In the other order, it takes
// 50% longer. DuckDB and Polars choose the order themselves.
func Question(name string) (string, error) {
	text, err := questions.ReadFile("questions/" + name + ".sql")
	if err != nil {
		return "", fmt.Errorf("there is no question %s: %w", name, err)
	}
	return string(text), nil
}

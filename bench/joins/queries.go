// Package joins has 14 queries of four to nine joins over a film database and a social network, whose keys are skewed and
// correlated. They resemble queries of the Join Order Benchmark (JOB), of LDBC's Social Network Benchmark (BI, IC) and of LSQB,
// and were chosen before any was measured.
//
// Each query names its tables in the order of the question, which is rarely a good order in which to join them.
package joins

import (
	"embed"

	"fletch/bench/queries"
)

//go:embed tables.txt queries
var files embed.FS

// Set has the queries. They read the tables as python/make_joins.py writes them.
var Set = queries.Set{Name: "joins", Files: files}

// Titles describes the queries, by number.
var Titles = map[int]string{
	1:  "rare keywords (JOB 6)",
	2:  "releases (JOB 13)",
	3:  "horror writers (JOB 25)",
	4:  "many to many (JOB 17)",
	5:  "inequalities (JOB 33)",
	6:  "a small table selects",
	7:  "nothing selects",
	8:  "self-join of credits",
	9:  "forums (BI 3)",
	10: "liked authors (BI 5)",
	11: "related tags (BI 7)",
	12: "friends' tags (IC 6)",
	13: "replies to friends (LSQB 2)",
	14: "triangles (BI 11)",
}

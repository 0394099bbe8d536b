package dbbench

import _ "embed" // the question

// Question is the largest join of db-benchmark in SQL. Its tables are x and y.
//
// It names y first, because DataFusion keeps the first table in memory. DuckDB and Polars choose the order themselves.
//
//go:embed question.sql
var Question string

package main

import (
	"fletch/bench/joins"
	"fletch/engine"
	"fletch/format/parquetio"
)

// database is a directory with a Parquet file for each table.
type database struct {
	job   *engine.Job
	dir   string
	order uint64 // see joins.Reorder
}

var where = parquetio.Where

func read[T any](db database, table string, options ...parquetio.Option) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](db.job, db.dir+"/"+table+".parquet", options...)
}

// during selects the rows of some months.
func during(column string, first engine.Date, months int) parquetio.Option {
	return where(column, "between", first, first.AddDate(0, months, -1))
}

// joinAll is engine.JoinAll, with the inputs in the order that the job's flag selects.
func joinAll[T any](db database, inputs func(*T) []engine.Input) engine.Dataset[T] {
	engine.Helper()
	return engine.JoinAll(func(row *T) []engine.Input { return joins.Reorder(inputs(row), db.order) })
}

package main

import (
	"fletch/engine"
	"fletch/format/parquetio"
)

// database is a directory with a Parquet file for each table.
type database struct {
	job *engine.Job
	dir string
}

var where = parquetio.Where

func read[T any](db database, table string, options ...parquetio.Option) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](db.job, db.dir+"/"+table+".parquet", options...)
}

// lookUp returns the ids of a table's rows that have one of the names.
func (db database) lookUp(table string, names ...any) engine.Dataset[key] {
	engine.Helper()
	return read[key](db, table, where("name", "=", names...))
}

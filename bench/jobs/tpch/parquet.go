package main

import (
	"fletch/engine"
	"fletch/format/parquetio"
)

type (
	option = parquetio.Option
	column = parquetio.Column
)

var where, anyOf, allOf = parquetio.Where, parquetio.AnyOf, parquetio.AllOf

func read[T any](db database, table string, options ...option) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](db.job, db.dir+"/"+table+".parquet", options...)
}

//go:build iceberg

package main

import (
	"fletch/engine"
	"fletch/format/iceberg"
)

type (
	option = iceberg.Option
	column = iceberg.Column
)

var where, anyOf, allOf = iceberg.Where, iceberg.AnyOf, iceberg.AllOf

func read[T any](db database, table string, options ...option) engine.Dataset[T] {
	engine.Helper()
	return iceberg.Read[T](db.job, db.dir+"/"+table, options...)
}

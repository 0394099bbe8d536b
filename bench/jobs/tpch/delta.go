//go:build delta

package main

import (
	"fletch/engine"
	"fletch/format/delta"
)

type (
	option = delta.Option
	column = delta.Column
)

var where, anyOf, allOf = delta.Where, delta.AnyOf, delta.AllOf

func read[T any](db database, table string, options ...option) engine.Dataset[T] {
	engine.Helper()
	return delta.Read[T](db.job, db.dir+"/"+table, options...)
}

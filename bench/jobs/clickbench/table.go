package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
)

var where = parquetio.Where

// table is a directory with the file hits.parquet.
type table struct {
	job *engine.Job
	dir string
}

func read[T any](t table, options ...parquetio.Option) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](t.job, t.dir+"/hits.parquet", options...)
}

// containing reads the hits that have a word in a column.
func containing[T any](t table, column, word string, options ...parquetio.Option) engine.Dataset[T] {
	engine.Helper()
	return read[T](t, append(options, where(column, "contains", word))...)
}

func filled(column string) parquetio.Option { return where(column, "!=", "") }

// The columns that several queries read.
type (
	advert     struct{ AdvEngineID int16 }
	user       struct{ UserID int64 }
	page       struct{ URL string }
	search     struct{ SearchPhrase string }
	userSearch struct {
		UserID       int64
		SearchPhrase string
	}
)

func count[T any](in engine.Dataset[T]) engine.Dataset[int64] {
	return engine.Summarize(in, func(_ *T, n *int64) agg.Columns { return agg.Columns{agg.Count(n)} })
}

// ascending orders records by all their fields.
func ascending[T any]() engine.Order[T] { return engine.Asc(func(r T) T { return r }) }

// byCount puts the highest count first, and equal counts in the order of their keys.
func byCount[K any]() []engine.Order[engine.KV[K, int64]] {
	return []engine.Order[engine.KV[K, int64]]{
		engine.Desc(func(r engine.KV[K, int64]) int64 { return r.Value }), engine.Asc(func(r engine.KV[K, int64]) K { return r.Key }),
	}
}

// mostFrequent returns the ten most frequent records with their counts.
func mostFrequent[T any](in engine.Dataset[T]) engine.Dataset[engine.KV[T, int64]] {
	return engine.TopN(engine.Count(in, engine.Unordered()), 10, byCount[T]()...)
}

// mostFrequentAfter is mostFrequent with an offset.
func mostFrequentAfter[T any](in engine.Dataset[T], offset int) engine.Dataset[engine.KV[T, int64]] {
	return tenAfter(engine.Count(in, engine.Unordered()), offset, byCount[T]()...)
}

// tenAfter is SQL's "limit 10 offset n".
func tenAfter[T any](in engine.Dataset[T], offset int, orders ...engine.Order[T]) engine.Dataset[T] {
	return engine.Skip(engine.TopN(in, offset+10, orders...), offset)
}

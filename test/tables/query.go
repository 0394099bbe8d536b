//go:build spark

package tables

import (
	"context"
	"reflect"
	"time"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/local"
)

var config = local.Config{Parallelism: 1}

// Query is a read of a table, with its options in both formats.
type Query struct {
	name      string
	isIceberg bool
	iceberg   []iceberg.Option
	delta     []delta.Option
}

func (q Query) with(i iceberg.Option, d delta.Option) Query {
	q.iceberg, q.delta = append([]iceberg.Option{i}, q.iceberg...), append([]delta.Option{d}, q.delta...)
	return q
}

func (q Query) version(n int64) Query   { return q.with(iceberg.Snapshot(n), delta.Version(n)) }
func (q Query) asOf(t time.Time) Query  { return q.with(iceberg.AsOf(t), delta.AsOf(t)) }
func (q Query) ref(name string) Query   { return q.with(iceberg.Ref(name), nil) }
func (q Query) where(c condition) Query { return q.with(optionsOf(c)) }
func (q Query) onlyNewRows() Query      { return q.with(iceberg.OnlyNewRows(), delta.OnlyNewRows()) }
func (q Query) skipChanges() Query      { return q.with(iceberg.SkipChanges(), delta.SkipChanges()) }

func optionsOf(c condition) (iceberg.Option, delta.Option) {
	var inner Query
	for _, part := range c.inner {
		inner = inner.where(part)
	}
	switch c.comparison {
	case "any":
		return iceberg.AnyOf(inner.iceberg...), delta.AnyOf(inner.delta...)
	case "all":
		return iceberg.AllOf(inner.iceberg...), delta.AllOf(inner.delta...)
	}
	return iceberg.Where(c.column.name, c.comparison, c.values...), delta.Where(c.column.name, c.comparison, c.values...)
}

func dataset[T any](job *engine.Job, q Query) engine.Dataset[T] {
	if q.isIceberg {
		return iceberg.Read[T](job, q.name, q.iceberg...)
	}
	return delta.Read[T](job, q.name, q.delta...)
}

// Reader returns the records of a query.
type Reader func(context.Context, Query) ([]reflect.Value, error)

// Read is the Reader for a type of records.
func Read[T any](ctx context.Context, q Query) ([]reflect.Value, error) {
	records, err := local.CollectWith(ctx, dataset[T](engine.NewJob("tables"), q), config)
	return elements(records), err
}

func elements(slice any) (all []reflect.Value) {
	for _, v := range reflect.ValueOf(slice).Seq2() {
		all = append(all, v)
	}
	return all
}

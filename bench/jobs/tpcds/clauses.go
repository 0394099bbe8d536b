package main

import (
	"iter"

	"fletch/engine"
	"fletch/format/csvio"
)

// writeFirst writes the first 100 results. All fields, from first to last, break the ties that the orders leave.
func writeFirst[T any](results engine.Dataset[T], output string, orders ...engine.Order[T]) {
	engine.Helper()
	csvio.Write(engine.TopN(results, 100, append(orders, engine.Asc(func(r T) T { return r }))...), output)
}

// rollup returns each record, followed by a copy for each level of subtotals. drop empties the key with the given index.
func rollup[T any](records engine.Dataset[T], keys int, drop func(r T, index int) T) engine.Dataset[T] {
	engine.Helper()
	return engine.FlatMap(records, func(r T) iter.Seq[T] {
		return func(yield func(T) bool) {
			for i := keys - 1; yield(r) && i >= 0; i-- {
				r = drop(r, i)
			}
		}
	})
}

// ranked ranks sorted records up to a last rank. Records with equal scores share a rank.
func ranked[T, R any, S comparable](sorted iter.Seq[T], last int64, score func(T) S, result func(T, int64) R) iter.Seq[R] {
	return func(yield func(R) bool) {
		var position, rank int64
		var previous S
		for r := range sorted {
			if position++; position == 1 || score(r) != previous {
				rank, previous = position, score(r)
			}
			if rank > last || !yield(result(r, rank)) {
				return
			}
		}
	}
}

// orZero is SQL's coalesce(o, 0).
func orZero[T any](o engine.Optional[T]) (value T) {
	if o.Valid {
		value = o.Value
	}
	return value
}

// differ is SQL's a <> b, which is not true of a null.
func differ[T comparable](a, b engine.Optional[T]) bool {
	return a.Valid && b.Valid && a.Value != b.Value
}

func between(m money, low, high int64) bool {
	return m.Valid && !m.Value.Less(engine.DecimalOf[decimal](low)) && !engine.DecimalOf[decimal](high).Less(m.Value)
}

func quotient(a, b money) float {
	if !a.Valid || !b.Valid {
		return float{}
	}
	return engine.Some(a.Value.Float64() / b.Value.Float64())
}

func firstFive(zip text) text {
	zip.Value = zip.Value[:min(5, len(zip.Value))]
	return zip
}

func oneIf(condition bool) int64 {
	if condition {
		return 1
	}
	return 0
}

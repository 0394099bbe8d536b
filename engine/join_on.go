package engine

import (
	"reflect"
	"unsafe"
)

// JoinOn calls result with each record of left and each record of right that matches it:
//
//	sales := engine.JoinOn(orders, customers,
//		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.ID) },
//		func(o order, c customer) sale { return sale{c.Country, o.Total} })
//
// The function on only names fields. It is called once, with placeholders. To join by a computed key, Map the records
// first. Reading or writing a placeholder fails the job.
//
// In each partition, the smaller input is held in memory while the other one streams past it. If neither fits, both are
// spilled in buckets that do. If one input is small as a whole, each process builds one table from it, and the other
// input is not shuffled. Records that can't match are dropped early, if possible before they are read, so a Filter
// before the join may not see them. A key may have any number of records in both inputs. The result of any join has no
// defined order. For three or more inputs, see [JoinAll].
//
// # Cost
//
// Only the input that is estimated to be smaller can be broadcast, or filter the other one. The estimate starts from
// the sizes of the files, and assumes that each condition, Filter and aggregation keeps a quarter of the records.
// Neither is possible if the tasks that compute the large input also write something else, as when the result of a Map
// or a Filter is used twice. A Parquet file, an Arrow file or a table is read again to avoid that, unless it has no
// versions, a Checkpoint or a Sample follows, or the job may quarantine records. With --partitions, a join whose result
// is written shuffles both inputs.
//
// A Parquet reader skips the rows that can't match if the key consists of signed integers, dates or strings, which may
// be Optional. The join must be the only reader of that dataset, and only filters and broadcast semi and anti joins may
// come between them.
//
// Several tasks share a hot key of either input of an inner join, or of the left input of a left, semi or anti join.
// They can't if a single task has written all its records, if --partitions is set, or if a Checkpoint or a Sample
// follows.
func JoinOn[L, R, U any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, result func(L, R) U) Dataset[U] {
	return Dataset[U]{d: matching(left, right, on, result != nil).join("JoinOn", innerJoin, reflect.TypeFor[U](), func(out, l, r unsafe.Pointer) {
		*(*U)(out) = result(*(*L)(l), *(*R)(r))
	})}
}

// LeftJoinOn is JoinOn that also calls result with each record of left that has no match.
func LeftJoinOn[L, R, U any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, result func(L, Optional[R]) U) Dataset[U] {
	return Dataset[U]{d: matching(left, right, on, result != nil).join("LeftJoinOn", leftJoin, reflect.TypeFor[U](), func(out, l, r unsafe.Pointer) {
		*(*U)(out) = result(*(*L)(l), optional[R](r))
	})}
}

// FullJoinOn is JoinOn that also calls result with each record of either input that has no match.
func FullJoinOn[L, R, U any](left Dataset[L], right Dataset[R], on func(*L, *R) Match, result func(Optional[L], Optional[R]) U) Dataset[U] {
	return Dataset[U]{d: matching(left, right, on, result != nil).join("FullJoinOn", fullJoin, reflect.TypeFor[U](), func(out, l, r unsafe.Pointer) {
		*(*U)(out) = result(optional[L](l), optional[R](r))
	})}
}

// SemiJoinOn returns each record of left that has a match in right, once. See JoinOn. If many keys of right repeat,
// apply Distinct to them first.
func SemiJoinOn[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match) Dataset[L] {
	return Dataset[L]{d: matching(left, right, on, true).join("SemiJoinOn", semiJoin, reflect.TypeFor[L](), nil)}
}

// AntiJoinOn returns each record of left that has no match in right. See JoinOn.
func AntiJoinOn[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match) Dataset[L] {
	return Dataset[L]{d: matching(left, right, on, true).join("AntiJoinOn", antiJoin, reflect.TypeFor[L](), nil)}
}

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
// The function on only names fields. It is called once, with placeholders. To join by a computed key, Map the records first.
// Reading or writing a placeholder fails the job.
//
// In each partition, the smaller input is held in memory while the other one streams past it. If neither fits, both are spilled in buckets
// that do. If one input is small as a whole, each process builds one table from it, and the other input is not shuffled. Records that can't
// match are dropped early, if possible before they are read, so a Filter before the join may not see them. A key may have any number of
// records in both inputs. The result of any join has no defined order. For three or more inputs, see [JoinAll].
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

// SemiJoinOn returns each record of left that has a match in right, once. See JoinOn.
func SemiJoinOn[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match) Dataset[L] {
	return Dataset[L]{d: matching(left, right, on, true).join("SemiJoinOn", semiJoin, reflect.TypeFor[L](), nil)}
}

// AntiJoinOn returns each record of left that has no match in right. See JoinOn.
func AntiJoinOn[L, R any](left Dataset[L], right Dataset[R], on func(*L, *R) Match) Dataset[L] {
	return Dataset[L]{d: matching(left, right, on, true).join("AntiJoinOn", antiJoin, reflect.TypeFor[L](), nil)}
}

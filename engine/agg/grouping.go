package agg

import (
	"errors"

	"fletch/engine/internal/field"
)

// Rollup groups by all of the given Keys, then without the last one, and so on down to none: totals and subtotals, as in SQL.
//
//	agg.Rollup(agg.Key(&r.Country, &s.Country), agg.Key(&r.City, &s.City))
//
// See GroupingSets for the results.
func Rollup(keys ...Column) Column {
	c := Column{Name: "Rollup"}
	for n := len(keys); n >= 0; n-- {
		c.Sets = append(c.Sets, keys[:n])
	}
	return c
}

// GroupingSets groups by each of several sets of Keys, and makes the results of all. An empty set is the grand total. Keys outside of
// GroupingSets and Rollup belong to all sets. Several such columns give each combination of their sets, so a Rollup for each key is SQL's CUBE.
//
// A key that a set leaves out is zero in its results. To make it absent instead, name the value inside an Optional of the result:
// agg.Key(&r.City.Value, &s.City). Grouping tells the sets apart in any case.
//
// The input is read once, and each set is folded from the results of a finer one. But with quantiles, MinBy, MaxBy, Top, Bottom
// or Fold, each set aggregates all records. There may be up to 64 sets.
func GroupingSets(sets ...Columns) Column {
	c := Column{Name: "GroupingSets", Sets: sets}
	if len(sets) == 0 {
		c.Err = errors.New("there are no sets: pass an agg.Columns of keys for each")
	}
	return c
}

// Grouping is SQL's GROUPING of all keys in Rollup and GroupingSets. It has a bit for each, which is set if the result's grouping set leaves
// the key out. The key that is named last has the lowest bit, so the levels of a Rollup are 0, 1, 3, 7 and so on.
func Grouping(into *int64) Column {
	return Column{Name: "Grouping", Into: field.To(into), Grouping: true}
}

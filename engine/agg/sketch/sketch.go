// Package sketch has approximate columns for engine.Summarize. They move some kilobytes for each key and task, however many values there are,
// while the exact ones of package agg move the values:
//
//	engine.Summarize(events, func(e *event, r *report) agg.Columns {
//		return agg.Columns{
//			agg.Key(&r.Page, &e.Page),
//			sketch.CountDistinct(&r.Users, &e.User),
//			sketch.Quantile(&r.P99, &e.Millis, 0.99),
//		}
//	})
//
// A result depends only on the values of its key: not on their order, the partitions or the memory. Absent values are treated as in package
// agg.
package sketch

import (
	"reflect"

	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/layout"
)

// folding returns the fold of a sketch. The function words calls add with the number of each value, and with what the sketch keeps of it.
//
// An accumulator holds no objects of a library, so the engine moves, spills and measures it as any record, and a key with few values takes
// a few words.
func folding[S any](name string, add func(*S, uint64), merge func(*S, S), words func(values layout.Values, n int, add func(i int, word uint64))) []fold.State {
	return []fold.State{{
		Name: name, Type: reflect.TypeFor[S](), Exact: true, Grows: 32,
		Add: func(f aggregate.Folding, of []uintptr) {
			_, _, values := f.Parts()
			words(values.Field(of[0]), len(f.Fresh), func(i int, word uint64) { add((*S)(f.Acc(i)), word) })
		},
		Merge: aggregate.Each(func(s *S, other S, _ bool) { merge(s, other) }),
	}}
}

// must fails the job on an error of a library. None is expected: it gets only values in its range, and bytes that it has encoded.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

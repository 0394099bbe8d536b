package engine

import (
	"cmp"
	"reflect"
	"time"
	"unsafe"

	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
)

// Number is the constraint for Go's integer and floating-point types.
type Number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Summable is the constraint of Sum and Mean: numbers, durations, and Decimals with this package's Places types. For a Decimal with custom
// places, use [Summarize] with [agg.Fold] and an [Aggregator] that calls its Add method.
type Summable interface {
	Number | Decimal[Places0] | Decimal[Places2] | Decimal[Places3] | Decimal[Places4] | Decimal[Places6] | Decimal[Places8]
}

// Orderable is the constraint of Min and Max: numbers, strings, times, and the Decimals that Sum adds.
type Orderable interface {
	cmp.Ordered | time.Time | Decimal[Places0] | Decimal[Places2] | Decimal[Places3] | Decimal[Places4] | Decimal[Places6] | Decimal[Places8]
}

// Sum returns the sum of each key's values. It fails the job if V overflows, even in a partial sum. Map small integers to int64 first, and
// large ones to Decimal[Places0]. Values of float32 are added as float64, and only the result is rounded.
//
// Sum is the older form, and keeps working. In new code, use [Summarize] with [agg.Sum]:
//
//	engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Sum(&r.Revenue, &s.Total)}
//	})
func Sum[K any, V Summable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, V]] {
	return Dataset[KV[K, V]]{d: in.d.sum(reflect.TypeFor[KV[K, V]](), opts)}
}

func (in dataset) sum(kv reflect.Type, opts []Option) dataset {
	f := fold.SumOf(kv.Field(1).Type)
	return in.aggregatePairs(kv, aggregation{
		op: "Sum", exact: f.Exact, fold: aggregate.Fold{Add: f.Add, Merge: f.Merge}, acc: f.Acc, out: kv, value: f.Finish,
	}, opts)
}

// Min returns the smallest of each key's values.
//
// Min is the older form, and keeps working. In new code, use [Summarize] with [agg.Min]:
//
//	engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Min(&r.Smallest, &s.Total)}
//	})
func Min[K any, V Orderable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, V]] {
	return Dataset[KV[K, V]]{d: in.d.foldValues("Min", reflect.TypeFor[KV[K, V]](), opts)}
}

// Max returns the greatest of each key's values. NaN is greater than any number.
//
// Max is the older form, and keeps working. In new code, use [Summarize] with [agg.Max]:
//
//	engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Max(&r.Largest, &s.Total)}
//	})
func Max[K any, V Orderable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, V]] {
	return Dataset[KV[K, V]]{d: in.d.foldValues("Max", reflect.TypeFor[KV[K, V]](), opts)}
}

// foldValues folds the values of each key to one of them.
func (in dataset) foldValues(op string, kv reflect.Type, opts []Option) dataset {
	value := kv.Field(1).Type
	all := fold.Of(value)
	f := map[string]aggregate.Folder{"Min": all.Min, "Max": all.Max}[op]
	a := aggregation{op: op, exact: true, fold: aggregate.Fold{Add: f, Merge: f}, acc: value, out: kv}
	return in.aggregatePairs(kv, a, opts)
}

// Mean returns the arithmetic mean of each key's values. The mean is a float64, even for Decimals.
//
// Mean is the older form, and keeps working. In new code, use [Summarize] with [agg.Mean]:
//
//	engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Mean(&r.Average, &s.Total)}
//	})
func Mean[K any, V Summable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, float64]] {
	return Dataset[KV[K, float64]]{d: in.d.mean(reflect.TypeFor[KV[K, V]](), reflect.TypeFor[KV[K, float64]](), opts)}
}

func (in dataset) mean(kv, out reflect.Type, opts []Option) dataset {
	f := fold.Of(kv.Field(1).Type)
	return in.aggregatePairs(kv, aggregation{
		op: "Mean", fold: aggregate.Fold{Add: f.Mean, Merge: fold.MergeMeans}, acc: reflect.TypeFor[fold.MeanSum](), out: out,
		value: func(value, p unsafe.Pointer) {
			acc := (*fold.MeanSum)(p)
			*(*float64)(value) = acc.Sum / (float64(acc.Count) * f.Units)
		},
	}, opts)
}

package engine

import (
	"cmp"
	"reflect"
	"time"

	"fletch/engine/exec"
)

// Number is the constraint for Go's integer and floating-point types.
type Number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Summable is the constraint of Sum and Mean: numbers, durations, and Decimals with this package's Places types. For a Decimal with custom
// places, pass its method to Reduce: Reduce(prices, Price.Add).
type Summable interface {
	Number | Decimal[Places0] | Decimal[Places2] | Decimal[Places3] | Decimal[Places4] | Decimal[Places6] | Decimal[Places8]
}

// Orderable is the constraint of Min and Max: numbers, strings, times, and the Decimals that Sum adds.
type Orderable interface {
	cmp.Ordered | time.Time | Decimal[Places0] | Decimal[Places2] | Decimal[Places3] | Decimal[Places4] | Decimal[Places6] | Decimal[Places8]
}

// Sum returns the sum of each key's values. It fails the job if V overflows, even in a partial sum. Map small integers to int64 first, and
// large ones to Decimal[Places0].
func Sum[K any, V Summable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, V]] {
	f := foldsOf(reflect.TypeFor[V]())
	return foldValues(in, "Sum", f.sum, !f.rounds, opts)
}

// Min returns the smallest of each key's values.
func Min[K any, V Orderable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, V]] {
	return foldValues(in, "Min", foldsOf(reflect.TypeFor[V]()).min, true, opts)
}

// Max returns the greatest of each key's values. NaN is greater than any number.
func Max[K any, V Orderable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, V]] {
	return foldValues(in, "Max", foldsOf(reflect.TypeFor[V]()).max, true, opts)
}

// foldValues folds the values of each key to one of them, or to one like them.
func foldValues[K, V any](in Dataset[KV[K, V]], op string, fold exec.Folder, exact bool, opts []Option) Dataset[KV[K, V]] {
	return aggregatePairs(in, aggregation[K, V, V, KV[K, V]]{
		op: op, given: true, exact: exact, fold: exec.Fold[V, V]{Add: fold, Merge: fold},
		finish: asValue[K, V],
	}, opts)
}

// Mean returns the arithmetic mean of each key's values. The mean is a float64, even for Decimals.
func Mean[K any, V Summable](in Dataset[KV[K, V]], opts ...Option) Dataset[KV[K, float64]] {
	f := foldsOf(reflect.TypeFor[V]())
	return aggregatePairs(in, aggregation[K, V, meanSum, KV[K, float64]]{
		op: "Mean", given: true,
		fold:   exec.Fold[V, meanSum]{Add: f.mean, Merge: mergeMeans},
		finish: func(result *KV[K, float64], acc *meanSum) { result.Value = acc.Sum / (float64(acc.Count) * f.units) },
	}, opts)
}

// meanSum is the accumulator of Mean.
type meanSum struct {
	Sum   float64
	Count int64
}

func mergeMeans(f exec.Folding) {
	for i := range f.Fresh {
		acc, other := (*meanSum)(f.Acc(i)), (*meanSum)(f.Value(i))
		acc.Sum += other.Sum
		acc.Count += other.Count
	}
}

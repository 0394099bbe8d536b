package fold

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/layout"
)

// Basic are the functions that fold values of one type. They are nil where the type has no such fold.
type Basic struct {
	add      aggregate.Folder // see SumOf
	Min, Max aggregate.Folder
	Mean     aggregate.Folder // into a MeanSum; decimals have none, because their sum is exact
	Inexact  bool             // a sum depends on the order of the values
	// Floats converts as many values as dst has room for.
	Floats func(dst []float64, values layout.Values)
	// Before orders two values, with NaN last.
	Before func(a, b unsafe.Pointer) bool
	set    Set // see SetOf
}

// Of returns the folds of t. They are compiled once for all jobs, for Go's basic types: a value of t has the same layout as its
// underlying type.
func Of(t reflect.Type) Basic {
	switch t.Kind() {
	case reflect.Int, reflect.Int64:
		return numbers[int64](addSigned[int64], false)
	case reflect.Int8:
		return numbers[int8](addSigned[int8], false)
	case reflect.Int16:
		return numbers[int16](addSigned[int16], false)
	case reflect.Int32:
		return numbers[int32](addSigned[int32], false)
	case reflect.Uint, reflect.Uint64:
		return numbers[uint64](addUnsigned[uint64], false)
	case reflect.Uint8:
		return numbers[uint8](addUnsigned[uint8], false)
	case reflect.Uint16:
		return numbers[uint16](addUnsigned[uint16], false)
	case reflect.Uint32:
		return numbers[uint32](addUnsigned[uint32], false)
	case reflect.Float32:
		return numbers[float32](addFloat[float32], true)
	case reflect.Float64:
		return numbers[float64](addFloat[float64], true)
	case reflect.String:
		texts := ordered(before[string])
		texts.set = basicSet[string]()
		return texts
	}
	switch {
	case t.Kind() == reflect.Struct && t.ConvertibleTo(reflect.TypeFor[time.Time]()):
		return times()
	case decimal.Is(t):
		if places, err := decimal.PlacesOf(t); err == nil { // otherwise the job reports the type
			return decimals(places)
		}
	}
	return Basic{}
}

type number interface {
	int8 | int16 | int32 | int64 | uint8 | uint16 | uint32 | uint64 | float32 | float64
}

// MeanSum is the accumulator of a mean.
type MeanSum struct {
	Sum   float64
	Count int64
}

// MergeMeans merges values that are MeanSums.
func MergeMeans(f aggregate.Folding) {
	for i := range f.Fresh {
		acc, other := (*MeanSum)(f.Acc(i)), (*MeanSum)(f.Value(i))
		acc.Sum += other.Sum
		acc.Count += other.Count
	}
}

func numbers[E number](sum aggregate.Folder, inexact bool) Basic {
	all := ordered(before[E])
	all.add, all.Inexact = sum, inexact
	if !inexact {
		all.set = basicSet[E]()
	}
	all.Min = func(f aggregate.Folding) {
		for i, fresh := range f.Fresh {
			if least, v := (*E)(f.Acc(i)), *(*E)(f.Value(i)); fresh || v < *least || tied(v, *least) && lowerBits(v, *least) {
				*least = v
			}
		}
	}
	all.Max = func(f aggregate.Folding) {
		for i, fresh := range f.Fresh {
			if greatest, v := (*E)(f.Acc(i)), *(*E)(f.Value(i)); fresh || *greatest < v || tied(*greatest, v) && lowerBits(*greatest, v) {
				*greatest = v
			}
		}
	}
	all.Mean = func(f aggregate.Folding) {
		at, accs, values := f.Parts()
		if accs.Stride == 0 { // one accumulator, which can stay in a register
			acc := (*MeanSum)(accs.First)
			sum := acc.Sum
			for i := range at {
				sum += float64(*(*E)(values.At(i)))
			}
			*acc = MeanSum{sum, acc.Count + int64(len(at))}
			return
		}
		for i, place := range at {
			acc := (*MeanSum)(accs.At(int(place)))
			acc.Sum += float64(*(*E)(values.At(i)))
			acc.Count++
		}
	}
	all.Floats = func(dst []float64, values layout.Values) {
		for i := range dst {
			dst[i] = float64(*(*E)(values.At(i)))
		}
	}
	return all
}

func decimals(places int) Basic {
	f := ordered(func(a, b decimal128.Num) bool { return decimal.Compare(a, b) < 0 })
	f.add = func(f aggregate.Folding) {
		for i := addSmallDecimals(f, 0); i < len(f.Fresh); i = addSmallDecimals(f, i+1) {
			sum, v := (*decimal128.Num)(f.Acc(i)), (*decimal128.Num)(f.Value(i))
			s, ok := decimal.Add(*sum, *v)
			if !ok {
				panic(fmt.Sprintf("the sum of %s and %s has more than the %d digits of a decimal",
					decimal.String(*sum, places), decimal.String(*v, places), decimal.MaxDigits))
			}
			*sum = s
		}
	}
	f.Floats = func(dst []float64, values layout.Values) {
		for i := range dst {
			dst[i] = decimal.Float64(*(*decimal128.Num)(values.At(i)), places)
		}
	}
	return f
}

// addSmallDecimals adds the values from one on, until a sum is not surely within the digits of a decimal. It returns the number of that
// value. Without calls, the loop keeps everything in registers.
func addSmallDecimals(f aggregate.Folding, from int) int {
	at, accs, values := f.Parts()
	for i := from; i < len(at); i++ {
		sum := (*decimal128.Num)(accs.At(int(at[i])))
		s := sum.Add(*(*decimal128.Num)(values.At(i)))
		if uint64(s.HighBits())+1<<61 >= 1<<62 {
			return i
		}
		*sum = s
	}
	return len(at)
}

// ordered returns the folds of values that have an order.
func ordered[E any](before func(a, b E) bool) Basic {
	return Basic{
		Before: func(a, b unsafe.Pointer) bool { return before(*(*E)(a), *(*E)(b)) },
		Min: aggregate.Each(func(least *E, v E, fresh bool) {
			if fresh || before(v, *least) {
				*least = v
			}
		}),
		Max: aggregate.Each(func(greatest *E, v E, fresh bool) {
			if fresh || before(*greatest, v) {
				*greatest = v
			}
		}),
	}
}

// before orders values, with NaN last.
func before[E cmp.Ordered](a, b E) bool { return a < b || b != b && a == a }

// tied reports whether a, which is not less than b, is a float that is not greater either.
func tied[E number](a, b E) bool { return E(1)/2 != 0 && !(a > b) } //nolint:staticcheck // a <= b is false for NaN

// lowerBits orders floats that are equal or NaN: -0 before 0, and NaNs last. Min and Max claim the same result in any order, so they can't
// keep the first of them.
func lowerBits[E number](a, b E) bool {
	if (a != a) != (b != b) {
		return b != b
	}
	return int64(math.Float64bits(float64(a))) < int64(math.Float64bits(float64(b)))
}

// The sum of a new key is zero. So only floats have to look at fresh: the sum of -0 alone is -0, and not 0.

func addSigned[E int8 | int16 | int32 | int64](f aggregate.Folding) {
	if i := addUntilOverflow[E](f.Parts()); i >= 0 {
		tooLarge(*(*E)(f.Acc(i)), *(*E)(f.Value(i)))
	}
}

// addUntilOverflow returns the number of the value that it could not add, or -1. Without calls, the loop keeps everything in registers.
//
//go:noinline
func addUntilOverflow[E int8 | int16 | int32 | int64](at []uint32, accs, values layout.Values) int {
	for i, place := range at {
		sum, v := (*E)(accs.At(int(place))), *(*E)(values.At(i))
		s := *sum + v
		if (s^*sum)&(s^v) < 0 { // both have the other sign
			return i
		}
		*sum = s
	}
	return -1
}

func addUnsigned[E uint8 | uint16 | uint32 | uint64](f aggregate.Folding) {
	for i := range f.Fresh {
		sum, v := (*E)(f.Acc(i)), *(*E)(f.Value(i))
		s := *sum + v
		if s < v {
			tooLarge(*sum, v)
		}
		*sum = s
	}
}

// addFloat adds to a float64.
func addFloat[E float32 | float64](f aggregate.Folding) {
	at, accs, values := f.Parts()
	for i, fresh := range f.Fresh {
		if sum, v := (*float64)(accs.At(int(at[i]))), float64(*(*E)(values.At(i))); fresh {
			*sum = v
		} else {
			*sum += v
		}
	}
}

// tooLarge fails the job on overflow, which would otherwise go unnoticed.
func tooLarge[E number](sum, v E) {
	wider := "engine.Decimal[engine.Places0]"
	if unsafe.Sizeof(v) < 8 {
		wider = "int64"
	}
	panic(fmt.Sprintf("the sum of %v and %v does not fit in %T: Map the values to a wider type first, such as %s, or use agg.Fold with your own aggregator", sum, v, v, wider))
}
